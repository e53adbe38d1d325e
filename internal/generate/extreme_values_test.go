package generate_test

import (
	"fmt"
	"math"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

var extremes = map[protoreflect.Kind][]any{
	protoreflect.Int64Kind:  {int64(math.MinInt64), int64(-1), int64(0), int64(1), int64(math.MaxInt64)},
	protoreflect.Uint64Kind: {uint64(0), uint64(1), uint64(math.MaxInt64), uint64(math.MaxUint64)},
	protoreflect.Uint32Kind: {uint32(0), uint32(1), uint32(math.MaxInt32), uint32(math.MaxUint32)},
	protoreflect.EnumKind:   {protoreflect.EnumNumber(-1), protoreflect.EnumNumber(math.MaxInt32)},
}

// withExtremes calls try for each extreme value of each number in a message that has not been tried yet.
func withExtremes(m protoreflect.Message, tried map[protoreflect.FullName]bool, try func(what string)) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch field := fields.Get(i); {
		case field.Message() != nil && !m.Has(field), field.IsList() && field.Message() == nil, tried[field.FullName()]:
		case field.IsList():
			withExtremes(m.Get(field).List().Get(0).Message(), tried, try)
		case field.Message() != nil:
			withExtremes(m.Get(field).Message(), tried, try)
		case extremes[field.Kind()] != nil:
			tried[field.FullName()] = true
			before := m.Get(field)
			for _, value := range extremes[field.Kind()] {
				m.Set(field, protoreflect.ValueOf(value))
				try(fmt.Sprint(field.FullName(), " = ", value))
			}
			m.Set(field, before)
		}
	}
}

func TestARunWithAnExtremeNumberIsRefusedOrEnds(t *testing.T) {
	tried := map[protoreflect.FullName]bool{}
	try := func(run *sessionpb.Run) {
		withExtremes(run.ProtoReflect(), tried, func(what string) {
			p, err := sim.NewPlayer(run)
			for more := err == nil; more; more, _ = p.Next() {
				if p.World.Steps() > 20_000 {
					t.Fatalf("the run does not end with %s", what)
				}
			}
		})
	}
	for seed := range uint64(20) {
		for _, from := range []*sessionpb.Run{generate.Faults.Unsafe(true).Run(seed), generate.Regions.Run(seed)} {
			try(&sessionpb.Run{Config: from.GetConfig(), ByTime: true, NowMicros: 2_500_000})
			for _, a := range from.GetActions() {
				a = proto.CloneOf(a)
				a.AtMicros, a.ByTime = 2_000_000, true
				try(&sessionpb.Run{Config: sim.DefaultConfig(), Actions: []*sessionpb.Action{a}, ByTime: true, NowMicros: 2_500_000})
			}
		}
	}
	if len(tried) < 70 {
		t.Errorf("only %d fields were tried", len(tried))
	}
}
