package session

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	insidepb "raftplay/core/pb/insidepb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
)

func batchOperations(t *testing.T, disk *insidepb.InsideItem) []*insidepb.BatchOperation {
	t.Helper()
	contents := &insidepb.BatchContents{}
	if err := proto.Unmarshal(disk.GetContents(), contents); err != nil {
		t.Fatal(err)
	}
	return contents.GetOperations()
}

func TestInsideKeepsTheLastBatchAndCountsWhatItLeavesOut(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	command := put(leader, "k", "v")
	request := command.GetAct().GetAction().GetPropose().GetRequest()
	request.Requests = nil
	for i := range 20 {
		request.Requests = append(request.Requests, &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{
			Put: &raftcmdpb.PutRequest{Key: fmt.Appendf(nil, "key%02d", i), Value: bytes.Repeat([]byte("京"), 100)}}})
	}
	v.must(command)
	v.must(stepTo(v.status.GetNowMicros() + 1_000_000))

	var pairs []*insidepb.BatchOperation
	operations := batchOperations(t, v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_DISK)[0])
	for _, o := range operations {
		if o.GetKey().GetKind() == insidepb.KeyKind_KEY_KIND_USER {
			pairs = append(pairs, o)
		}
	}
	if len(pairs) != 16 || pairs[15].GetMore() != 4 || string(pairs[15].GetKey().GetUserKey()) != "key15" {
		t.Fatalf("the user keys are %v", pairs)
	}
	if p := pairs[0]; !bytes.Equal(p.GetUserValue(), bytes.Repeat([]byte("京"), 21)) || p.GetValueSizeBytes() != 300 || p.GetNumber() != 2 {
		t.Errorf("the first pair is %v", p)
	}
	if !slices.ContainsFunc(operations, func(o *insidepb.BatchOperation) bool { return o.GetApplyState().GetAppliedIndex() == 2 }) {
		t.Errorf("the apply state is not among %v", operations)
	}
}

func TestEveryKeyAndValueOfABatchIsDecoded(t *testing.T) {
	seen := map[string]bool{}
	check := func(o *insidepb.BatchOperation) {
		key, isPut := o.GetKey(), o.GetType() == insidepb.BatchOperationType_BATCH_OPERATION_TYPE_PUT
		isDecoded := key.GetKind() != insidepb.KeyKind_KEY_KIND_UNSPECIFIED && len(o.ProtoReflect().GetUnknown()) == 0
		if isPut && o.GetValue() == nil {
			isLargeSession := key.GetKind() == insidepb.KeyKind_KEY_KIND_CLIENT && o.GetValueSizeBytes() > 1<<10
			isDecoded = isDecoded && (o.GetNumber() != 0 || isLargeSession)
		}
		if !isDecoded {
			t.Fatalf("not decoded: %v", o)
		}
		name := o.GetType().String()[len("BATCH_OPERATION_TYPE_"):] + " " + key.GetKind().String()[len("KEY_KIND_"):]
		if key.GetStaged() {
			name += " staged"
		}
		if record := o.GetRegion(); record != nil {
			name += " " + record.GetState().String()[len("PEER_STATE_"):]
		}
		seen[name] = true
	}
	for seed := range uint64(12) {
		visitBatches(t, seed, check)
	}
	// Only a live store writes the length of its promises, and no Ready has a store's identity.
	for _, name := range []string{
		"PUT ENTRY", "DELETE ENTRY", "DELETE_RANGE ENTRY",
		"PUT RAFT_STATE", "DELETE RAFT_STATE", "PUT APPLY_STATE", "DELETE APPLY_STATE", "DELETE_RANGE PEER_BOUND",
		"PUT REGION NORMAL", "PUT REGION TOMBSTONE", "PUT REGION UNINITIALIZED", "PUT RESERVED_ID", "DELETE RESERVED_ID",
		"PUT USER", "DELETE USER", "DELETE_RANGE USER", "COPY USER", "PUT CLIENT", "DELETE CLIENT",
		"PUT USER staged", "DELETE USER staged", "PUT CLIENT staged", "DELETE CLIENT staged", "DELETE_RANGE STAGED_BOUND",
	} {
		if !seen[name] {
			t.Errorf("no batch had %s: the test needs more seeds", name)
		}
	}
}

// visitBatches plays a short run of the swarm, and visits the operations of each batch of one store.
func visitBatches(t *testing.T, seed uint64, visit func(*insidepb.BatchOperation)) {
	cfg := shortrun.Config(seed)
	if seed%2 == 0 {
		cfg.Raft.Optimizations = sessionpb.Optimizations()
	}
	w, err := sim.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	inspector := w.Inspect(1 + seed%3)
	if _, hasPanicked := shortrun.Generate(w, inspector); hasPanicked {
		t.Fatalf("seed %d has panicked", seed)
	}
	var writeID uint64
	for _, encoded := range inspector.Insides {
		inside := &insidepb.Inside{}
		if err := proto.Unmarshal(encoded.Encoded, inside); err != nil {
			t.Fatal(err)
		}
		for _, item := range inside.GetItems() {
			if item.GetKind() != insidepb.InsideKind_INSIDE_KIND_DISK || item.GetBatch().GetWriteId() == writeID {
				continue
			}
			writeID = item.GetBatch().GetWriteId()
			for _, o := range batchOperations(t, item) {
				visit(o)
			}
		}
	}
}
