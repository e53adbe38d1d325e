// Package cmderr builds the responses to commands that fail outside of core/store: on their way to it, or while they wait for it.
package cmderr

import (
	"fmt"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Response returns the response to a command that has failed.
func Response(req *raftcmdpb.RaftCommandRequest, e *errorpb.Error) *raftcmdpb.RaftCommandResponse {
	h := req.GetHeader()
	return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{
		Client: h.GetClient(), Sequence: h.GetSequence(), RegionId: h.GetRegionId(), Error: e,
	}}
}

// Stopped makes the client try another store.
func Stopped(req *raftcmdpb.RaftCommandRequest, outcome errorpb.Outcome, message string) *raftcmdpb.RaftCommandResponse {
	return Response(req, &errorpb.Error{Message: message, Outcome: outcome, Reason: &errorpb.Error_StoreStopped{StoreStopped: &errorpb.StoreStopped{}}})
}

// Invalidf makes the client give up.
func Invalidf(req *raftcmdpb.RaftCommandRequest, format string, args ...any) *raftcmdpb.RaftCommandResponse {
	return Response(req, &errorpb.Error{
		Message: fmt.Sprintf(format, args...), Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED,
		Reason: &errorpb.Error_InvalidRequest{InvalidRequest: &errorpb.InvalidRequest{}},
	})
}
