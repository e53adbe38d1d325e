package recording

import (
	"fmt"
	"strconv"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/trace"
)

// showCall adds a client's request. Its ID is the number of the event.
func (r *recorder) showCall(e trace.Event, bytesMax int) {
	op := &sessionpb.Operation{
		Id: r.LastSeq() + 1, ToStore: storeID(e.Node), Request: encodeRequest(e.Operation), StartedMicros: r.NowMicros,
		WorkloadClient: uint32(e.Operation.Client),
	}
	r.operations[e.Operation] = op.Id
	started := r.add(e.Node, describeCall(e.Operation, r.nodes[e.Node].name), &sessionpb.OperationStarted{Operation: op})
	started.Text = printable(e.Operation.Request, bytesMax)
}

func (r *recorder) showReturn(e trace.Event, bytesMax int) {
	id, found := r.operations[e.Operation]
	if !found {
		return
	}
	delete(r.operations, e.Operation)
	ended := r.add(e.Node, describeReturn(e.Operation), &sessionpb.OperationEnded{Id: id, Response: encodeResponse(e.Operation)})
	ended.Text = printable(e.Operation.Reply, bytesMax)
}

func (r *recorder) showSecondAnswer(e trace.Event, bytesMax int) {
	description := fmt.Sprintf("c%d gets another answer to the same request, and ignores it", e.Operation.Client)
	r.add(e.Node, description, &sessionpb.Observed{}).Text = printable(e.Text, bytesMax)
}

func describeCall(op *trace.Operation, node string) string {
	switch op.Function {
	case trace.Read:
		return fmt.Sprintf("c%d asks %v to read key %d", op.Client, node, op.Key)
	case trace.Write:
		return fmt.Sprintf("c%d asks %v to write %v to key %d", op.Client, node, op.Value, op.Key)
	}
	return fmt.Sprintf("c%d asks %v to change key %d from %v to %v", op.Client, node, op.Key, op.From, op.Value)
}

func describeReturn(op *trace.Operation) string {
	switch {
	case op.Result == trace.Done && op.Function == trace.Read:
		return fmt.Sprintf("c%d is told that key %d is %v", op.Client, op.Key, printable(op.Value, commandBytesMax))
	case op.Result == trace.Done:
		return fmt.Sprintf("c%d is told that key %d was set to %v", op.Client, op.Key, op.Value)
	case op.ValueOmitted:
		return fmt.Sprintf("c%d gets an answer without a value", op.Client)
	case op.Result == trace.NoSuchKey:
		return fmt.Sprintf("c%d is told that key %d does not exist", op.Client, op.Key)
	case op.Result == trace.Mismatch:
		return fmt.Sprintf("c%d is told that key %d is not %v", op.Client, op.Key, op.From)
	case op.Reply == "":
		return fmt.Sprintf("c%d stops waiting for an answer", op.Client)
	}
	return fmt.Sprintf("c%d gets an error", op.Client)
}

func encodeRequest(op *trace.Operation) *raftcmdpb.RaftCommandRequest {
	key := []byte(strconv.Itoa(op.Key))
	request := &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: key}}}
	if op.Function != trace.Read {
		request.Request = &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: []byte(op.Value)}}
	}
	command := &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: regionID}, Requests: []*raftcmdpb.Request{request}}
	if op.Function == trace.CompareAndSet {
		command.Compares = []*raftcmdpb.Compare{{Key: key, Expect: &raftcmdpb.Compare_Value{Value: []byte(op.From)}}}
	}
	return command
}

// encodeResponse never says more than the node has, so that no other check of the history can accuse it wrongly. A mismatch is
// therefore an error: CompareFailed would need the actual value.
func encodeResponse(op *trace.Operation) *raftcmdpb.RaftCommandResponse {
	result := func(r *raftcmdpb.Response) *raftcmdpb.RaftCommandResponse {
		return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{RegionId: regionID}, Responses: []*raftcmdpb.Response{r}}
	}
	failure := &errorpb.Error{Message: "an error", Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED}
	switch {
	case op.Function == trace.Read && op.Result == trace.Done:
		value := []byte(printable(op.Value, messageBytesMax))
		return result(&raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: &raftcmdpb.GetResponse{Found: true, Value: value}}})
	case op.Function == trace.Read && op.Result == trace.NoSuchKey:
		return result(&raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: &raftcmdpb.GetResponse{}}})
	case op.Result == trace.Done:
		return result(&raftcmdpb.Response{Response: &raftcmdpb.Response_Put{Put: &raftcmdpb.PutResponse{}}})
	case op.Result == trace.NoSuchKey:
		failure.Message = "the key does not exist"
	case op.Result == trace.Mismatch:
		failure.Message = "the key has another value"
	case op.Result == trace.Indefinite:
		failure.Outcome = errorpb.Outcome_OUTCOME_MAY_APPLY
		if op.Reply == "" {
			failure.Message = "no answer in time"
		}
	}
	return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: failure}}
}
