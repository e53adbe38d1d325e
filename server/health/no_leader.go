package health

import (
	"fmt"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/internal/words"
)

// WhyNoLeader returns why a region has no leader and what to do, such as "2 of 3 voters are down (S2, S3); start one of them again".
func WhyNoLeader(r *metapb.Region, isDown func(storeID uint64) bool) string {
	down, needed, voters := LostVoters(r, isDown)
	names := strings.Join(words.Stores(down), ", ")
	switch {
	case needed == 0:
		return "enough of its voters run, so they are electing one, or cannot reach each other"
	case voters == 1:
		return fmt.Sprintf("its only voter is down (%s); start it again", names)
	case len(down) == 1:
		return fmt.Sprintf("1 of %d voters is down (%s); start it again", voters, names)
	case needed == len(down):
		return fmt.Sprintf("%d of %d voters are down (%s); start them again", len(down), voters, names)
	case needed == 1:
		return fmt.Sprintf("%d of %d voters are down (%s); start one of them again", len(down), voters, names)
	}
	return fmt.Sprintf("%d of %d voters are down (%s); start %d of them again", len(down), voters, names, needed)
}
