package client

import (
	"math"
	"testing"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
)

func TestAClientWithAWildClockFindsIDsThatARegionTakes(t *testing.T) {
	const floor, ceiling = 1 << 62, 12 << 60
	for _, year := range []int{1, 1960, 1970, 2000, 2090, 2105, 2106, 2200, 9999} {
		now := time.Date(year, 6, 1, 0, 0, 0, 0, time.UTC)
		var ids clientIDs
		id := ids.next(now, nil)
		if id <= floor {
			id = ids.next(now, &errorpb.ClientForgotten{Floor: floor})
		} else if id > ceiling {
			id = ids.next(now, &errorpb.ClientForgotten{Floor: floor, Ceiling: ceiling})
		}
		if later := ids.next(now.Add(time.Hour), nil); id <= floor || later <= id || later > ceiling {
			t.Errorf("in %d, the ids are %x and %x", year, id, later)
		}
	}
}

func TestAFloorWithoutRoomAboveItIsIgnored(t *testing.T) {
	var ids clientIDs
	now := time.Now()
	first := ids.next(now, nil)
	if id := ids.next(now, &errorpb.ClientForgotten{Floor: math.MaxUint64 - 5}); id != first+1 {
		t.Errorf("%x follows %x", id, first)
	}
}
