// Package typed writes actions as the commands that one types on the page. It knows only those that
// a search uses. ui/src/model/find/typedLines.test.ts gives its lines to the page's parser.
package typed

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Line returns the command that gives exactly this action, or "" if there is none. cfg has the
// settings just before the action, because a command keeps those that it does not name.
func Line(action *sessionpb.Action, cfg *sessionpb.Config) string {
	switch a := action.GetAction().(type) {
	case *sessionpb.Action_Propose:
		return proposeLine(a.Propose)
	case *sessionpb.Action_CrashStore:
		return crashLine(a.CrashStore)
	case *sessionpb.Action_RestartStore:
		if a.RestartStore.GetWiped() {
			return ""
		}
		return "restart " + stores(a.RestartStore.GetStoreId())
	case *sessionpb.Action_PauseStore:
		return "pause " + stores(a.PauseStore.GetStoreId())
	case *sessionpb.Action_ResumeStore:
		return "resume " + stores(a.ResumeStore.GetStoreId())
	case *sessionpb.Action_TimeOutStore:
		return inRegion(a.TimeOutStore.GetRegionId(), "timeout "+stores(a.TimeOutStore.GetStoreId()))
	case *sessionpb.Action_AddStore:
		return "add store"
	case *sessionpb.Action_Balance:
		if proto.Size(a.Balance) > 0 {
			return ""
		}
		return "balance"
	case *sessionpb.Action_Heal:
		return join("heal", stores(a.Heal.GetStoreIds()...))
	case *sessionpb.Action_SetDisk:
		return diskLine(a.SetDisk, cfg)
	case *sessionpb.Action_Partition:
		return partitionLine(a.Partition)
	case *sessionpb.Action_SetLinks:
		return linksLine(a.SetLinks, cfg)
	case *sessionpb.Action_SetFilters:
		return filtersLine(a.SetFilters.GetFilters(), cfg)
	case *sessionpb.Action_DropMessage:
		return fmt.Sprint("drop ", a.DropMessage.GetMessageId())
	case *sessionpb.Action_HoldMessage:
		return fmt.Sprint("hold ", a.HoldMessage.GetMessageId())
	case *sessionpb.Action_DeliverMessage:
		return fmt.Sprint("deliver ", a.DeliverMessage.GetMessageId())
	case *sessionpb.Action_DuplicateMessage:
		return fmt.Sprint("duplicate ", a.DuplicateMessage.GetMessageId())
	}
	return ""
}

// join leaves out the words that are empty.
func join(words ...string) string {
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}

func when(isNeeded bool, word string) string {
	if isNeeded {
		return word
	}
	return ""
}

func stores(ids ...uint64) string {
	var names []string
	for _, id := range ids {
		names = append(names, fmt.Sprint("S", id))
	}
	return join(names...)
}

// inRegion names the region unless it is the first, which the page shows by default.
func inRegion(regionID uint64, line string) string {
	if regionID == 0 {
		return ""
	}
	return join(when(regionID > 1, fmt.Sprint("#", regionID)), line)
}

func duration(micros int64) string {
	if micros%1000 != 0 {
		return fmt.Sprint(micros, "us")
	}
	return fmt.Sprint(micros/1000, "ms")
}

func crashLine(c *sessionpb.CrashStore) string {
	keep := map[sessionpb.CrashDurability]string{
		sessionpb.CrashDurability_CRASH_DURABILITY_SOME:         "--keep some",
		sessionpb.CrashDurability_CRASH_DURABILITY_ALL_BUT_TORN: "--keep torn",
	}
	isBeforeSync := c.GetMoment() == sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC
	return join("crash", stores(c.GetStoreId()), when(isBeforeSync, "before sync"), keep[c.GetDurability()])
}

// SlowDisk returns the settings that `disk S1 slow …` gives; see slowDisk in ui/src/model/actions/builders.ts.
func SlowDisk(cfg *sessionpb.Config, fsyncMicros int64) *sessionpb.Disk {
	const (
		writeMicrosDefault, fsyncMicrosDefault = 1_000, 4_000
		// Writes slow down so much less than syncs.
		writeShare = 5
	)
	usual := cfg.GetDisk()
	write, fsync := usual.GetWriteMicros(), usual.GetFsyncMicros()
	if write == 0 {
		write = writeMicrosDefault
	}
	if fsync == 0 {
		fsync = fsyncMicrosDefault
	}
	rounded := (2*write*fsyncMicros + writeShare*fsync) / (2 * writeShare * fsync)
	return &sessionpb.Disk{WriteMicros: max(write, rounded), FsyncMicros: fsyncMicros, JitterMicros: usual.GetJitterMicros()}
}

func diskLine(set *sessionpb.SetDisk, cfg *sessionpb.Config) string {
	id, fsyncMicros := set.GetStoreId(), set.GetDisk().GetFsyncMicros()
	isSlow := slices.ContainsFunc(cfg.GetDisks(), func(own *sessionpb.StoreDisk) bool { return own.GetStoreId() == id })
	switch {
	case set.GetDisk() == nil && isSlow:
		return join("disk", stores(id), "ok")
	case id != 0 && fsyncMicros > 0 && proto.Equal(set.GetDisk(), SlowDisk(cfg, fsyncMicros)):
		return join("disk", stores(id), "slow", duration(fsyncMicros))
	}
	return ""
}

// partitionLine relies on the groups having all stores, as they do when the generator draws them.
func partitionLine(p *sessionpb.Partition) string {
	var sides []string
	for _, group := range p.GetGroups() {
		sides = append(sides, stores(group.GetStoreIds()...))
	}
	switch p.GetKind() {
	case sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC:
		return when(len(sides) > 1, "partition "+strings.Join(sides, " | "))
	case sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY:
		return when(len(sides) == 2, "partition "+strings.Join(sides, " > "))
	}
	return ""
}

// linksLine knows changes of one direction of one link.
func linksLine(set *sessionpb.SetLinks, cfg *sessionpb.Config) string {
	if len(set.GetLinks()) != 1 {
		return ""
	}
	link := set.GetLinks()[0]
	repaired := &sessionpb.Link{FromStore: link.GetFromStore(), ToStore: link.GetToStore()}
	before := repaired
	for _, own := range cfg.GetLinks() {
		if own.GetFromStore() == link.GetFromStore() && own.GetToStore() == link.GetToStore() {
			before = own
		}
	}
	cut, clogged := proto.CloneOf(before), proto.CloneOf(before)
	cut.Cut, clogged.Clogged = true, true
	direction := join(stores(link.GetFromStore()), ">", stores(link.GetToStore()))
	switch {
	case proto.Equal(link, repaired):
		return "repair " + direction
	case proto.Equal(link, cut):
		return "cut " + direction
	case proto.Equal(link, clogged):
		return "clog " + direction
	}
	return ""
}

// filtersLine knows that a command puts its filter before those that there are.
func filtersLine(filters []*sessionpb.Filter, cfg *sessionpb.Config) string {
	if len(filters) == 0 {
		return "filters off"
	}
	isSame := func(a, b *sessionpb.Filter) bool { return proto.Equal(a, b) }
	added := filters[0]
	verb := map[sessionpb.FilterAction]string{
		sessionpb.FilterAction_FILTER_ACTION_DROP:  "lose",
		sessionpb.FilterAction_FILTER_ACTION_DELAY: "delay",
	}[added.GetAction()]
	hasTypeWord := added.GetType() <= sessionpb.MessageType_MESSAGE_TYPE_READ_INDEX_RESPONSE
	if verb == "" || !hasTypeWord || !slices.EqualFunc(filters[1:], cfg.GetFilters(), isSame) {
		return ""
	}
	return join(
		verb,
		MessageWord(added.GetType()),
		when(added.GetDelayMicros() > 0, duration(added.GetDelayMicros())),
		when(added.GetFromStore() != 0, "from "+stores(added.GetFromStore())),
		when(added.GetToStore() != 0, "to "+stores(added.GetToStore())),
		when(added.GetRegionId() != 0, fmt.Sprint("#", added.GetRegionId())),
	)
}

// MessageWord returns a type of message as one types it: "append-response".
func MessageWord(t sessionpb.MessageType) string {
	if t == sessionpb.MessageType_MESSAGE_TYPE_UNSPECIFIED {
		return "messages"
	}
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(t.String(), "MESSAGE_TYPE_"), "_", "-"))
}
