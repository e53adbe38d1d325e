package sim

import (
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// WorkloadCommands are the commands of one workload client, for a caller that sends them to a cluster of its own.
type WorkloadCommands struct{ client *workloadClient }

// NewWorkloadCommands returns the commands of all clients of the workloads, or what is wrong with these. Every key begins with keyPrefix.
func NewWorkloadCommands(workloads []*sessionpb.Workload, seed uint64, keyPrefix string) ([]WorkloadCommands, error) {
	if err := validateWorkloads(workloads); err != nil {
		return nil, err
	}
	var all []WorkloadCommands
	for _, l := range workloads {
		for range l.GetClients() {
			k := newWorkloadClient(seed, uint32(len(all)+1))
			k.workload = l
			k.generator = newWorkloadGenerator(l.GetKind())
			k.keyPrefix = keyPrefix
			all = append(all, WorkloadCommands{k})
		}
	}
	return all, nil
}

// Workload returns the workload that the client belongs to.
func (c WorkloadCommands) Workload() *sessionpb.Workload { return c.client.workload }

// Next returns the next command. It has no request id.
func (c WorkloadCommands) Next() *raftcmdpb.RaftCommandRequest {
	command := c.client.nextRequest().request
	command.Header = &raftcmdpb.RequestHeader{ReadMode: command.GetHeader().GetReadMode()}
	return command
}

// Succeeded takes the response to the command that Next returned last. Later commands depend on it.
func (c WorkloadCommands) Succeeded(command *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) {
	c.client.generator.onResponse(command, response)
}
