package export

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/text/usertext"
)

// names gives every store a name that nothing else in an export has.
type names struct {
	// given holds the names that a cluster has given its stores, as etcd does, and shown what exports call these stores.
	given, shown map[uint64]string
	// owners holds the store of every name that has been in use.
	owners map[string]uint64
}

func newNames() names {
	return names{given: map[uint64]string{}, shown: map[uint64]string{}, owners: map[string]uint64{}}
}

// learnName remembers the name of a store. If two have the same name, only the first is called by it.
func (n *names) learnName(s *sessionpb.StoreState) {
	name := s.GetName()
	if len(wordsOf(name)) == 0 {
		return
	}
	for _, known := range n.given {
		if known == name {
			return
		}
	}
	n.given[s.GetId()], n.shown[s.GetId()] = name, n.claim(s.GetId(), name, " ")
}

// storeName returns the name of a store, or S1, S2 and so on.
func (n *names) storeName(id uint64) string { return cmp.Or(n.shown[id], numberedStore(id)) }

// storeWord returns the name of a store without spaces.
func (n *names) storeWord(id uint64) string {
	return n.claim(id, strings.Join(wordsOf(n.storeName(id)), "-"), "-")
}

func (n *names) storeNames(ids []uint64) string {
	all := make([]string, 0, len(ids))
	for _, id := range ids {
		all = append(all, n.storeName(id))
	}
	return strings.Join(all, ", ")
}

// claim returns a name for a store. If it could mean something else, the store's number follows: "Client (S3)".
func (n *names) claim(id uint64, name, space string) string {
	if name == numberedStore(id) {
		return name
	}
	for {
		if owner, taken := n.owners[name]; taken && owner == id || !taken && !isReserved(name) {
			n.owners[name] = id
			return name
		}
		name += space + "(" + numberedStore(id) + ")"
	}
}

// reservedNames are those of hosts and tracks that are not stores, and those that ShiViz cannot use, because it keeps hosts in objects of
// JavaScript, which already have them.
var reservedNames = []string{
	clientsHost, networkHost, clientsTrack, violationsTrack, changesTrack,
	"constructor", "hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable", "toLocaleString", "toString", "valueOf", "__proto__",
	"__defineGetter__", "__defineSetter__", "__lookupGetter__", "__lookupSetter__",
}

func isReserved(name string) bool {
	stem := strings.TrimRight(name, "0123456789")
	return slices.Contains(reservedNames, name) || stem != name && (stem == "S" || stem == clientsHost+"-" || stem == clientsHost+" ")
}

func numberedStore(id uint64) string { return "S" + strconv.FormatUint(id, 10) }

// wordsOf splits a text at spaces and at what cannot be seen.
func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || !usertext.IsVisible(r) })
}
