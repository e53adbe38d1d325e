package generate

// Sessions has runs in which client sessions expire within seconds, while regions are split, clients retry, and some take wild ids.
// In other runs, no session expires.
var Sessions = Profile{stream: "swarm of sessions", plan: (*builder).planSessions}

func (x *builder) planSessions() {
	x.configureSwarm()
	x.drawWorkloads()
	x.config.Raft.SessionTicks = uint32(x.draw.Between(1, 40))
	for _, work := range x.config.Workloads {
		work.AttemptsMax += 2
		work.Objects++
		work.WildIdPpm = uint32(x.draw.Below(3)) * 50_000
		work.LateDuplicatePpm = uint32(x.draw.Below(2)) * 500_000
	}
	x.addEpisodes([]func(){x.split, x.split, x.crashStore, x.isolateLeader, x.retryAcrossSnapshot, x.anyFault()})
}
