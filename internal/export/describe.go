package export

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// The texts use the page's words, but are shorter: they have to fit on an arrow.

// clientName returns "client" for the user; simulated clients have numbers.
func clientName(op *sessionpb.Operation) string {
	if n := op.GetWorkloadClient(); n != 0 {
		return fmt.Sprintf("client %d", n)
	}
	return "client"
}

func roleName(r sessionpb.Role) string {
	switch r {
	case sessionpb.Role_ROLE_LEADER:
		return "leader"
	case sessionpb.Role_ROLE_CANDIDATE:
		return "candidate"
	case sessionpb.Role_ROLE_PRE_CANDIDATE:
		return "pre-candidate"
	}
	return "follower"
}

// isHeartbeat reports whether a message only says that its sender is alive.
func isHeartbeat(t sessionpb.MessageType) bool {
	switch t {
	case sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT, sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_STORE_HEARTBEAT:
		return true
	}
	return false
}

// isResponse reports whether a message answers another one.
func isResponse(t sessionpb.MessageType) bool {
	switch t {
	case sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE, sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE, sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_READ_INDEX_RESPONSE, sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT_ACK:
		return true
	}
	return false
}

// messageName returns the name of a message's type: "append response".
func messageName(m *sessionpb.Message) string {
	value := m.GetType().Descriptor().Values().ByNumber(m.GetType().Number())
	if value == nil || m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_UNSPECIFIED {
		return "message"
	}
	name := strings.ReplaceAll(enumName(value), "_", " ")
	return strings.Replace(name, "pre vote", "pre-vote", 1)
}

// describeMessage describes a message with what matters most: "append entry 9, commit 8".
func describeMessage(m *sessionpb.Message) string {
	if m.GetSummary() != "" {
		return messageName(m) + ": " + m.GetSummary()
	}
	granted := func(what string) string {
		if m.GetReject() {
			return what + " refused in term " + strconv.FormatUint(m.GetTerm(), 10)
		}
		return what + " granted for term " + strconv.FormatUint(m.GetTerm(), 10)
	}
	switch m.GetType() {
	case sessionpb.MessageType_MESSAGE_TYPE_APPEND:
		switch n := uint64(len(m.GetEntryTerms())); n {
		case 0:
			return fmt.Sprintf("no new entries, commit %d", m.GetCommit())
		case 1:
			return fmt.Sprintf("append entry %d, commit %d", m.GetIndex()+1, m.GetCommit())
		default:
			return fmt.Sprintf("append entries %d to %d, commit %d", m.GetIndex()+1, m.GetIndex()+n, m.GetCommit())
		}
	case sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE:
		if m.GetReject() {
			return fmt.Sprintf("rejected: entry %d is missing or different", m.GetIndex())
		}
		return fmt.Sprintf("has entries up to %d", m.GetIndex())
	case sessionpb.MessageType_MESSAGE_TYPE_VOTE, sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE:
		return fmt.Sprintf("%s request for term %d", messageName(m), m.GetTerm())
	case sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE:
		return granted("vote")
	case sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE:
		return granted("pre-vote")
	case sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT:
		return fmt.Sprintf("heartbeat, commit %d", m.GetCommit())
	case sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT:
		if m.GetChunk() > 0 {
			return fmt.Sprintf("snapshot at entry %d, chunk %d", m.GetSnapshotIndex(), m.GetChunk())
		}
		return fmt.Sprintf("snapshot at entry %d", m.GetSnapshotIndex())
	}
	return messageName(m)
}

// describeLoss says why a message was lost.
func (x *Exporter) describeLoss(lost *sessionpb.MessageLost, m *sessionpb.Message) string {
	switch lost.GetReason() {
	case sessionpb.LossReason_LOSS_REASON_STORE_DOWN:
		return x.storeName(m.GetToStore()) + " is down"
	case sessionpb.LossReason_LOSS_REASON_CUT:
		return "the link is cut"
	case sessionpb.LossReason_LOSS_REASON_USER:
		return "dropped manually"
	case sessionpb.LossReason_LOSS_REASON_FILTER:
		return "dropped by a filter"
	case sessionpb.LossReason_LOSS_REASON_REFUSED:
		return "refused"
	case sessionpb.LossReason_LOSS_REASON_UNSENT:
		return "not sent"
	case sessionpb.LossReason_LOSS_REASON_UNCONFIRMED:
		return "arrival not confirmed"
	}
	return "lost"
}

// describeChange describes what has changed on the store of an event, such as "becomes leader of term 3 with votes from S1, S2", and
// returns the region in which it did, or 0 for the whole store. The text is "" if the event changes nothing worth a note.
func (x *Exporter) describeChange(e *observed) (regionID uint64, text string) {
	if e.GetDescription() != "" && (e.GetRoleChanged() != nil || e.GetCommitted() != nil) {
		return 0, strings.TrimPrefix(e.GetDescription(), x.storeName(e.GetStoreId())+" ")
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RoleChanged:
		return b.RoleChanged.GetRegionId(), x.describeRole(e.GetStoreId(), b.RoleChanged)
	case *sessionpb.Event_Committed:
		return b.Committed.GetRegionId(), x.describeCommit(e.GetStoreId(), b.Committed)
	case *sessionpb.Event_TimedOut:
		return b.TimedOut.GetRegionId(), "election timer fired manually"
	case *sessionpb.Event_TransferStarted:
		return b.TransferStarted.GetRegionId(), "starts to transfer leadership to " + x.storeName(b.TransferStarted.GetToStore())
	case *sessionpb.Event_SnapshotRestored:
		return b.SnapshotRestored.GetPeer().GetRegion().GetId(), "restores the snapshot"
	case *sessionpb.Event_RegionChanged:
		if regionID = b.RegionChanged.GetRegion().GetId(); !x.leads(e.GetStoreId(), regionID) {
			return regionID, ""
		}
		if b.RegionChanged.GetReason() == sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT {
			return regionID, "splits the region"
		}
		return regionID, "changes the members"
	case *sessionpb.Event_PeerDestroyed:
		return b.PeerDestroyed.GetRegionId(), "removes its peer"
	case *sessionpb.Event_StoreCrashed:
		return 0, "crashes"
	case *sessionpb.Event_StoreStarted:
		if b.StoreStarted.GetWiped() {
			return 0, "restarts with an empty disk"
		}
		return 0, "restarts"
	case *sessionpb.Event_StoreStopped:
		return 0, "stops: " + b.StoreStopped.GetReason()
	case *sessionpb.Event_StorePaused:
		return 0, "is paused"
	case *sessionpb.Event_StoreResumed:
		return 0, "is resumed"
	case *sessionpb.Event_StoreAdded:
		return 0, "joins the cluster"
	case *sessionpb.Event_FoundInLog:
		if e.GetStoreId() != 0 {
			return 0, b.FoundInLog.GetText()
		}
	case *sessionpb.Event_StoreStateReported:
		if n := b.StoreStateReported.GetEventsLeftOut(); n > 0 {
			return 0, fmt.Sprintf("%d events are missing: %s", n, b.StoreStateReported.GetReason())
		}
	}
	return 0, ""
}

// describeRole returns "" if only a peer's term, vote or known leader has changed.
func (x *Exporter) describeRole(storeID uint64, c *sessionpb.RoleChanged) string {
	if x.cluster.Store(storeID).GetInferred() {
		return "inferred from its messages"
	}
	if c.GetRole() == c.GetRoleBefore() {
		return ""
	}
	switch c.GetRole() {
	case sessionpb.Role_ROLE_LEADER:
		votes := storesOfPeers(event.Peer(x.cluster.Store(storeID), c.GetRegionId()).GetRegion(), c.GetVotes())
		if len(votes) == 0 {
			return fmt.Sprintf("becomes leader of term %d", c.GetTerm())
		}
		return fmt.Sprintf("becomes leader of term %d with votes from %s", c.GetTerm(), x.storeNames(votes))
	case sessionpb.Role_ROLE_CANDIDATE:
		return fmt.Sprintf("becomes candidate in term %d", c.GetTerm())
	case sessionpb.Role_ROLE_PRE_CANDIDATE:
		return fmt.Sprintf("starts an election for term %d", c.GetTerm()+1)
	}
	if c.GetRoleBefore() == sessionpb.Role_ROLE_LEADER {
		return fmt.Sprintf("steps down in term %d", c.GetTerm())
	}
	return fmt.Sprintf("returns to follower in term %d", c.GetTerm())
}

// describeCommit describes what a leader commits. It returns "" for followers, which learn that from the leader's next message.
func (x *Exporter) describeCommit(storeID uint64, c *sessionpb.Committed) string {
	if !x.leads(storeID, c.GetRegionId()) {
		return ""
	}
	if c.GetIndex()-c.GetIndexBefore() > 1 {
		return fmt.Sprintf("commits entries %d to %d", c.GetIndexBefore()+1, c.GetIndex())
	}
	text := fmt.Sprintf("commits entry %d", c.GetIndex())
	for _, entry := range event.Peer(x.cluster.Store(storeID), c.GetRegionId()).GetEntries() {
		if entry.GetIndex() == c.GetIndex() {
			text += ": " + describeEntry(entry)
		}
	}
	return text
}

func (x *Exporter) leads(storeID, regionID uint64) bool {
	return event.Peer(x.cluster.Store(storeID), regionID).GetRole() == sessionpb.Role_ROLE_LEADER
}

// inRegion names the region if the cluster has several.
func (x *Exporter) inRegion(regionID uint64, text string) string {
	if regionID == 0 || !slices.ContainsFunc(x.cluster.Stores, func(s *sessionpb.StoreState) bool { return len(s.GetPeers()) > 1 }) {
		return text
	}
	return fmt.Sprintf("region %d: %s", regionID, text)
}

// storesOfPeers returns the stores of a region's peers, in the order of the peers' stores.
func storesOfPeers(region *metapb.Region, peers []uint64) []uint64 {
	var stores []uint64
	for _, member := range region.GetPeers() {
		for _, id := range peers {
			if id == member.GetId() {
				stores = append(stores, member.GetStoreId())
			}
		}
	}
	return stores
}

// describeEntry describes a log entry: "put city Kyoto".
func describeEntry(e *sessionpb.LogEntry) string {
	switch {
	case e.GetText() != "":
		return e.GetText()
	case e.GetType() == sessionpb.EntryType_ENTRY_TYPE_EMPTY:
		return "new term"
	case len(e.GetCommand()) > 0:
		request := &raftcmdpb.RaftCommandRequest{}
		if proto.Unmarshal(e.GetCommand(), request) == nil {
			return describeRequest(request)
		}
	case e.GetType() == sessionpb.EntryType_ENTRY_TYPE_CONF_CHANGE:
		return "membership change"
	}
	return fmt.Sprintf("command of %d bytes", e.GetSizeBytes())
}

// describeRequest describes a command as it would be typed on the page.
func describeRequest(r *raftcmdpb.RaftCommandRequest) string {
	switch {
	case r.GetStatus() != nil:
		return "status"
	case r.GetAdmin() != nil:
		return describeAdmin(r.GetAdmin())
	}
	var parts, compares []string
	for _, request := range r.GetRequests() {
		switch q := request.GetRequest().(type) {
		case *raftcmdpb.Request_Get:
			parts = append(parts, "get "+quote(q.Get.GetKey()))
		case *raftcmdpb.Request_Seek:
			parts = append(parts, "seek "+quote(q.Seek.GetKey()))
		case *raftcmdpb.Request_Scan:
			parts = append(parts, "scan "+quote(q.Scan.GetStartKey()))
		case *raftcmdpb.Request_Put:
			parts = append(parts, "put "+quote(q.Put.GetKey())+" "+quote(q.Put.GetValue()))
		case *raftcmdpb.Request_Delete:
			parts = append(parts, "delete "+quote(q.Delete.GetKey()))
		}
	}
	for _, c := range r.GetCompares() {
		if value, is := c.GetExpect().(*raftcmdpb.Compare_Value); is {
			compares = append(compares, quote(c.GetKey())+" = "+quote(value.Value))
		} else {
			compares = append(compares, "absent "+quote(c.GetKey()))
		}
	}
	if len(parts) == 0 {
		parts = []string{"nothing"}
	}
	text := strings.Join(parts, "; ")
	if len(compares) > 0 {
		text += " if " + strings.Join(compares, " and ")
	}
	return text
}

func describeAdmin(a *raftcmdpb.AdminRequest) string {
	switch r := a.GetRequest().(type) {
	case *raftcmdpb.AdminRequest_Split:
		return "split " + quote(r.Split.GetSplitKey())
	case *raftcmdpb.AdminRequest_CompactLog:
		return "compact the log"
	case *raftcmdpb.AdminRequest_ForgetSessions:
		return "forget client sessions"
	case *raftcmdpb.AdminRequest_TransferLeader:
		return "transfer leadership to " + numberedStore(r.TransferLeader.GetPeer().GetStoreId())
	case *raftcmdpb.AdminRequest_ChangePeers:
		return "change members"
	}
	return "change the region"
}

// answeredByStore reports whether an operation ended with a store's response. Otherwise the client stopped waiting, lost the
// connection, or the response was not observed.
func answeredByStore(e *observed) bool {
	err := e.GetOperationEnded().GetResponse().GetHeader().GetError()
	return e.GetStoreId() != 0 && (err == nil || e.GetText() != "" || err.GetReason() != nil && err.GetTimeout() == nil && err.GetStoreStopped() == nil)
}

// describeResponse describes a response: "ok", "Kyoto", "not found", "S1 is not the leader".
func describeResponse(r *raftcmdpb.RaftCommandResponse) string {
	if e := r.GetHeader().GetError(); e != nil {
		if e.GetMessage() == "" {
			return "refused"
		}
		return e.GetMessage()
	}
	if c := r.GetCompareFailed(); c != nil {
		if c.GetFound() {
			return "condition failed: " + quote(c.GetKey()) + " = " + quote(c.GetValue())
		}
		return "condition failed: " + quote(c.GetKey()) + " does not exist"
	}
	var parts []string
	for _, response := range r.GetResponses() {
		switch q := response.GetResponse().(type) {
		case *raftcmdpb.Response_Get:
			parts = append(parts, found(q.Get.GetFound(), quote(q.Get.GetValue())))
		case *raftcmdpb.Response_Seek:
			parts = append(parts, found(q.Seek.GetFound(), quote(q.Seek.GetKey())+" = "+quote(q.Seek.GetValue())))
		case *raftcmdpb.Response_Scan:
			parts = append(parts, fmt.Sprintf("%d keys", len(q.Scan.GetPairs())))
		case *raftcmdpb.Response_Delete:
			parts = append(parts, found(q.Delete.GetFound(), "ok"))
		default:
			parts = append(parts, "ok")
		}
	}
	if len(parts) == 0 {
		return "ok"
	}
	return strings.Join(parts, "; ")
}

func found(is bool, text string) string {
	if is {
		return text
	}
	return "not found"
}

// quote returns a key or value, with quotes if it is empty, long, or not a word.
func quote(b []byte) string {
	quoted := raftcmdpb.Quote(b)
	if len(b) == 0 || quoted != `"`+string(b)+`"` || strings.ContainsAny(quoted[1:len(quoted)-1], " ;=") {
		return quoted
	}
	return string(b)
}

// seconds returns a time as the page shows it: "12.430 s".
func seconds(micros int64) string {
	millis := (micros + 500) / 1000
	return fmt.Sprintf("%d.%03d s", millis/1000, millis%1000)
}
