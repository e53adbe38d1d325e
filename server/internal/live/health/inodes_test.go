package health

import (
	"testing"

	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestALackOfInodesIsNamedAndDoesNotComeAndGo(t *testing.T) {
	const nearly, out = "the disk of S1 is nearly out of inodes", "the disk of S1 is out of inodes"
	bytes := NewDiskSpace(nil, gibibyte, gibibyte, 0)
	var inodes *rpcpb.DiskInodes
	for _, step := range []struct {
		free uint64
		want string
	}{{200, ""}, {199, nearly}, {99, out}, {149, out}, {150, nearly}, {249, nearly}, {250, ""}} {
		inodes = NewDiskInodes(inodes, step.free, 1000, 0)
		facts := &rpcpb.StoreFacts{Space: withInodes(bytes, inodes)}
		if got := Condition(1, facts); got != step.want || WhyNoReplicas(1, facts, 0) != got {
			t.Errorf("%+v: got %q", step, got)
		}
		works := step.want != out
		leads := WhyNoLeaders(1, facts) == ""
		writes := WriteRoom(facts.Space) > 0
		if leads != works || writes != works {
			t.Errorf("%+v: leads is %v, and writes is %v", step, leads, writes)
		}
	}
}

func TestADiskWithoutAnInodeCountDependsOnlyOnItsBytes(t *testing.T) {
	bytes := NewDiskSpace(nil, gibibyte, gibibyte, 0)
	if got := withInodes(bytes, NewDiskInodes(nil, 0, 0, 12)); !proto.Equal(got, bytes) {
		t.Errorf("got %v", got)
	}
}

func TestARefusalNamesWhatEachDiskLacks(t *testing.T) {
	freeBytes := map[uint64]uint64{1: mebibyte, 2: gibibyte}
	factsOf := func(id uint64) *rpcpb.StoreFacts {
		bytes := NewDiskSpace(nil, freeBytes[id], gibibyte, 0)
		return &rpcpb.StoreFacts{Space: withInodes(bytes, NewDiskInodes(nil, 0, 1000, 0))}
	}
	const want = "the disk of S1 is full, with 1.0 MiB left; free some space, or delete keys; " +
		"in addition, there are too few free inodes on S2; delete files of other programs"
	if got := describeFull([]uint64{1, 2}, factsOf); got != want {
		t.Errorf("got %q", got)
	}
}

func withInodes(bytes *rpcpb.DiskSpace, inodes *rpcpb.DiskInodes) *rpcpb.DiskSpace {
	space := proto.CloneOf(bytes)
	LimitByInodes(space, inodes)
	return space
}
