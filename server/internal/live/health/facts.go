package health

import (
	"fmt"
	"slices"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// What follows from the facts of one store. Nothing follows from facts that it does not report, so all functions take nil.

// ProblemsOf returns what an operator should see to on a store, each in one sentence.
func ProblemsOf(facts *rpcpb.StoreFacts) []string {
	problems := slices.Clone(facts.GetProblems())
	if space := DescribeSpace(facts.GetSpace()); space != "" {
		problems = append(problems, space)
	}
	return problems
}

// whyUndependable returns why no majority should depend on a store, although it may be working at present.
func whyUndependable(storeID uint64, facts *rpcpb.StoreFacts) string {
	switch {
	case facts.GetRefusal() != "":
		return fmt.Sprintf("the other stores refuse S%d", storeID)
	case facts.GetStopping():
		return fmt.Sprintf("S%d is stopping", storeID)
	case facts.GetCertificateExpired():
		return fmt.Sprintf("the certificate of S%d has expired", storeID)
	case facts.GetSpace().GetFull():
		return WhyNoRoom(storeID, facts.GetSpace(), 0)
	case facts.GetDiskHangs():
		return fmt.Sprintf("the disk of S%d hangs", storeID)
	}
	return ""
}

// WhyNoLeaders returns why a store should leave the leading of regions to others, or "".
func WhyNoLeaders(storeID uint64, facts *rpcpb.StoreFacts) string {
	if reason := whyUndependable(storeID, facts); reason != "" {
		return reason
	}
	if facts.GetDiskSlow() {
		return fmt.Sprintf("the disk of S%d is slow", storeID)
	}
	return ""
}

// Condition returns the worst thing that is wrong with a store, or "". It has no measurements, so it changes rarely.
func Condition(storeID uint64, facts *rpcpb.StoreFacts) string {
	if reason := WhyNoLeaders(storeID, facts); reason != "" || !facts.GetSpace().GetNearlyFull() {
		return reason
	}
	return WhyNoRoom(storeID, facts.GetSpace(), 0)
}

// WhyNoReplicas returns why a store cannot take new replicas with so many bytes of keys and values, or "".
func WhyNoReplicas(storeID uint64, facts *rpcpb.StoreFacts, bytes uint64) string {
	if reason := whyUndependable(storeID, facts); reason != "" {
		return reason
	}
	return WhyNoRoom(storeID, facts.GetSpace(), bytes)
}
