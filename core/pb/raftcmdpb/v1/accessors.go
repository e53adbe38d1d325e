package raftcmdpb

import "iter"

// This file is not generated. Stores, clients and everything in between must agree on these rules, and this package is all
// that they share.

// IsWrite reports whether a command can change a key. Only such commands are recorded in client sessions.
func IsWrite(req *RaftCommandRequest) bool {
	for _, r := range req.GetRequests() {
		switch r.GetRequest().(type) {
		case *Request_Put, *Request_Delete:
			return true
		}
	}
	return false
}

// IsWriteOrAdmin reports whether a command can change a key or a region.
func IsWriteOrAdmin(req *RaftCommandRequest) bool { return req.GetAdmin() != nil || IsWrite(req) }

// RequestKey returns the key that a request's region must contain. Seeks and scans stop at the region's end.
func RequestKey(r *Request) []byte {
	switch r := r.GetRequest().(type) {
	case *Request_Get:
		return r.Get.GetKey()
	case *Request_Seek:
		return r.Seek.GetKey()
	case *Request_Scan:
		return r.Scan.GetStartKey()
	case *Request_Put:
		return r.Put.GetKey()
	case *Request_Delete:
		return r.Delete.GetKey()
	}
	return nil
}

// Keys returns all keys that a command's region must contain.
func Keys(req *RaftCommandRequest) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for _, c := range req.GetCompares() {
			if !yield(c.GetKey()) {
				return
			}
		}
		for _, r := range req.GetRequests() {
			if !yield(RequestKey(r)) {
				return
			}
		}
		if split := req.GetAdmin().GetSplit(); split != nil {
			yield(split.GetSplitKey())
		}
	}
}

// RoutingKey returns the first of Keys, by which a command without a region id is routed; empty if there is none.
func RoutingKey(req *RaftCommandRequest) []byte {
	for key := range Keys(req) {
		return key
	}
	return nil
}

// CommandBytes returns the size of the keys and values in a command.
func CommandBytes(req *RaftCommandRequest) int {
	bytes := len(req.GetAdmin().GetSplit().GetSplitKey())
	for _, c := range req.GetCompares() {
		bytes += len(c.GetKey()) + len(c.GetValue())
	}
	for _, r := range req.GetRequests() {
		bytes += len(RequestKey(r)) + len(r.GetPut().GetValue()) + len(r.GetScan().GetEndKey())
	}
	return bytes
}

// PairsRead returns the most pairs that the gets, seeks and scans of a command can return.
func PairsRead(req *RaftCommandRequest) int {
	n := 0
	for _, r := range req.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *Request_Get, *Request_Seek:
			n++
		case *Request_Scan:
			n += int(r.Scan.GetLimit())
		}
	}
	return n
}
