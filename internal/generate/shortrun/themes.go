package shortrun

import "raftplay/core/random"

// theme is the part of the store that a run keeps busy. If all settings were drawn by themselves,
// few runs would have a dozen snapshots, or be quiet for long enough to hibernate.
type theme uint8

const (
	mixed theme = iota
	snapshots
	membership
	hibernation
	leadership
	failovers
)

func themeOf(seed uint64) theme {
	d := &dice{random.New(seed, "short run's theme")}
	return oneOf(d, mixed, snapshots, snapshots, failovers, failovers, membership, hibernation, hibernation, leadership)
}

// mix is what a run consists of. A move is in a list as often as its weight says.
type mix struct {
	changes, faults []move
	// reactions follow cues.
	reactions []move
	// These are the mean times between the moves that need no cue.
	commandMicros, changeMicros, faultMicros int64
	// elections is the length of the run, in election timeouts.
	elections int64
	// splits come at the beginning.
	splits int
	// voters is the number below which regions rarely shrink further.
	voters int
	// These bound the changes that the victim of a fault misses. With compacts, it always needs
	// a snapshot afterwards.
	missedMin, missedMax int64
	compacts             bool
	// After those changes, a fault lasts for a time in this range, unless a cue ends it.
	faultMicrosMin, faultMicrosMax int64
	// One kind of cue in movingKinds starts moves, and one kind of message in lateKinds comes late.
	movingKinds, lateKinds uint64
}

// faultElectionsMax is for how many election timeouts a fault lasts. The store's own timeouts are shorter.
const faultElectionsMax = 16

func (g *generator) drawMix(t theme) mix {
	d, election := &g.dice, g.electionMicros()
	m := mix{
		changes: weigh[move](d, g.burst, g.burst, g.split, g.compact, g.transfer, g.changeMembers, g.changeMembers),
		faults: weigh[move](d, g.crash, g.crash, g.failPower, g.failDisk, g.stallDisk, g.stallDisk, g.pause,
			g.skewClock, g.blockLinks, g.blockLinks, g.cutFromLeader, g.filterMessages, g.cutRegion, g.disturbNetwork),
		reactions:      weigh[move](d, g.fault, g.fault, g.change, g.command, g.reboot, g.hurryElection),
		commandMicros:  g.scale(election/8, 2*election),
		changeMicros:   g.scale(election/4, 2*election),
		faultMicros:    g.scale(election, 8*election),
		voters:         oneOf(d, 2, 3, 3, 4),
		elections:      g.Between(electionsMin, electionsMax),
		splits:         oneOf(d, 0, 0, 0, 1, 2, 3),
		missedMax:      oneOf[int64](d, 0, 2, 4, 8),
		faultMicrosMin: oneOf(d, g.latencyMicros(), election/8, election),
		faultMicrosMax: oneOf[int64](d, 2, 4, faultElectionsMax) * election,
		movingKinds:    uint64(g.scale(1, 4)),
		lateKinds:      oneOf[uint64](d, 1, 2, 4, 64),
	}
	switch t {
	case mixed:
	case snapshots:
		m.changes = weigh[move](d, g.command, g.split, g.compact, g.transfer, g.changeMembers, g.changeMembers, g.changeMembers)
		m.faults = append(weigh[move](d, g.crash, g.stallDisk, g.filterMessages, g.cutRegion), g.blockLinks, g.blockLinks)
		m.faultMicros = g.scale(election/4, election)
		m.missedMin, m.missedMax = 2, 3
		m.compacts = true
		m.splits = oneOf(d, 0, 0, 0, 2)
		m.voters = oneOf(d, 3, 4)
		m.reactions = weigh[move](d, g.fault, g.command, g.reboot, g.hurryElection, g.hurryElection)
		m.movingKinds = oneOf[uint64](d, 1, 2)
		m.faultMicrosMin, m.faultMicrosMax = g.latencyMicros(), oneOf(d, election/8, election)
		m.lateKinds = oneOf[uint64](d, 1, 2)
	case membership:
		m.changes = append(weigh[move](d, g.changeMembers, g.split, g.transfer, g.command), g.changeMembers, g.changeMembers)
		m.faults = weigh[move](d, g.crash, g.crash, g.failPower, g.stallDisk, g.blockLinks, g.blockLinks, g.filterMessages, g.cutRegion)
		m.commandMicros = g.scale(election, electionsMax*election)
		m.faultMicrosMin, m.faultMicrosMax = election/2, 8*election
		m.splits = 0
	case failovers:
		m.changes = append(weigh[move](d, g.failOver, g.changeMembers, g.compact), g.failOver, g.failOver)
		m.faults = []move{g.crash, g.cutRegion}
		m.commandMicros, m.changeMicros = electionsMax*election, election/4
		m.faultMicros = g.scale(election/4, 4*election)
		m.splits, m.voters = 0, oneOf(d, 2, 2, 2, 3, 4)
		m.movingKinds, m.lateKinds = 64, 64
		m.elections = electionsMax
	case leadership:
		m.changes = append(weigh[move](d, g.transfer, g.burst, g.split, g.changeMembers), g.transfer, g.transfer)
		m.faults = append(weigh[move](d, g.crash, g.pause, g.stallDisk, g.blockLinks), g.blockLinks, g.cutFromLeader, g.cutFromLeader)
		m.reactions = append(m.reactions, g.command, g.command)
		m.commandMicros = g.scale(election/12, election/3)
		m.faultMicros = g.scale(election, 3*election)
		m.faultMicrosMin, m.faultMicrosMax = 2*election, 6*election
		m.splits, m.missedMax = 0, 0
		m.lateKinds = oneOf[uint64](d, 1, 2)
	case hibernation:
		m.changes = append(weigh[move](d, g.split, g.transfer, g.changeMembers), g.changeMembers, g.changeMembers, g.split, g.split)
		m.faults = weigh[move](d, g.crash, g.pause, g.blockLinks, g.cutRegion, g.cutRegion, g.cutRegion)
		m.commandMicros, m.changeMicros = electionsMax*election, g.scale(2*election, 8*election)
		m.faultMicros = g.scale(election, 3*election)
		m.faultMicrosMin, m.faultMicrosMax = g.latencyMicros(), oneOf(d, election/2, 4*election)
		m.splits, m.voters = 1, 2
		m.missedMin, m.missedMax = 2, 5
		m.movingKinds *= 8
		m.lateKinds = oneOf[uint64](d, 2, 64, 64)
		m.elections = 2 * electionsMin // by then, it has all the regions that it can get
	}
	return m
}
