package ctl

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/live/health"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

// healthResult is the output of `ctl health` with --json.
type healthResult struct {
	State health.State `json:"state"` // healthy, degraded or unavailable
	// Summary is a sentence about the worst problem, or says that there is none.
	Summary  string           `json:"summary"`
	Problems []health.Problem `json:"problems"`
	// These are those of health.Report.
	Unknown       bool   `json:"unknown,omitempty"`
	RefusesWrites bool   `json:"refusesWrites,omitempty"`
	Risk          string `json:"risk,omitempty"`
	// Advice names the command that helps if the stores which some keys need are lost for good.
	Advice string `json:"advice,omitempty"`
}

// lastLine is the summary with the advice.
func (h healthResult) lastLine() string {
	if h.Advice == "" {
		return h.Summary
	}
	return h.Summary + "; " + h.Advice
}

// unavailable is the state of a cluster that cannot be asked.
func unavailable(err error) healthResult {
	return healthResult{State: health.Unavailable, Summary: err.Error(), Problems: []health.Problem{{State: health.Unavailable, Text: err.Error()}}}
}

// statusResult is the output of `ctl status` with --json.
type statusResult struct {
	healthResult
	ClusterID uint64          `json:"clusterId"`
	Stores    []storeResult   `json:"stores"`
	Regions   []*regionResult `json:"regions"`
}

type storeResult struct {
	ID      uint64 `json:"id"`
	Address string `json:"address"`
	Version string `json:"version,omitempty"`
	Error   string `json:"error,omitempty"` // why it is unreachable
	Retired bool   `json:"retired"`         // it does not answer, and no region needs it any more
	Regions uint32 `json:"regions"`
	Leaders uint32 `json:"leaders"`
	// Release is the same as Version. Scripts read both.
	Release string `json:"release,omitempty"`
	// FreeBytes is nil if the store does not say.
	FreeBytes *uint64 `json:"freeBytes,omitempty"`
	// These are those of health.Verdict.
	Needed     string `json:"needed,omitempty"`
	NoLeaders  string `json:"noLeaders,omitempty"`
	NoReplicas string `json:"noReplicas,omitempty"`
}

type regionResult struct {
	ID       uint64       `json:"id"`
	Start    string       `json:"start"`
	End      string       `json:"end"` // empty for the last region
	Encoding string       `json:"encoding"`
	ConfVer  uint64       `json:"confVer"`
	Version  uint64       `json:"version"`
	Joint    bool         `json:"joint"`
	Leader   uint64       `json:"leader"` // its store, or 0 if there is no known leader
	Term     uint64       `json:"term"`
	Peers    []peerResult `json:"peers"`
	// Reported by the leader; nil if that does not respond.
	Log   *logResult `json:"log,omitempty"`
	Error string     `json:"error,omitempty"`

	// Unknown means that no leader has answered in time, although there may be one.
	Unknown bool `json:"unknown,omitempty"`

	startText, endText string // as people read them
}

type peerResult struct {
	ID    uint64 `json:"id"`
	Store uint64 `json:"store"`
	Role  string `json:"role"`
	Down  bool   `json:"down"`
	// Lacks is set if the replica lacks committed data, beyond a normal lag.
	Lacks *health.Lag `json:"lacks,omitempty"`
}

type logResult struct {
	FirstIndex uint64 `json:"firstIndex"`
	LastIndex  uint64 `json:"lastIndex"`
	Commit     uint64 `json:"commit"`
	Applied    uint64 `json:"applied"`
	SizeBytes  uint64 `json:"sizeBytes"`
}

func (o *ctl) region(region *metapb.Region) *regionResult {
	r := &regionResult{
		ID: region.GetId(), ConfVer: region.GetRegionEpoch().GetConfVer(), Version: region.GetRegionEpoch().GetVersion(),
		Joint: region.GetJoint(), Encoding: o.encodingOf(region.GetStartKey(), region.GetEndKey()), Peers: []peerResult{},
	}
	r.startText, r.endText = notation.Bound(region.GetStartKey(), o.text), notation.Bound(region.GetEndKey(), o.text)
	r.Start, r.End = encodeAs(r.Encoding, region.GetStartKey()), encodeAs(r.Encoding, region.GetEndKey())
	for _, member := range region.GetPeers() {
		r.Peers = append(r.Peers, peerResult{ID: member.GetId(), Store: member.GetStoreId(), Role: notation.Role(member.GetRole())})
	}
	return r
}

func (o *ctl) statusCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Print the stores and regions of the cluster, and whether it is healthy",
		Long: "status prints the stores, the regions, and everything that is wrong, the worst problem last.\n\n" +
			"Exit codes: 0 if all keys are served; 1 if some are not, if that is unknown, or if no store answers;\n" +
			"2 if the input is invalid.",
		Example: "  raftplay ctl status\n  raftplay ctl status --json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			o.failed = func(err error) any { return o.statusResult(0, &client.ClusterHealth{}, unavailable(err)) }
			return o.runHealthCheck((*client.Client).Health, func(c *client.Client, observed *client.ClusterHealth, h healthResult) error {
				result := o.statusResult(c.ClusterID(), observed, h)
				return o.print(result, result.print)
			})
		},
	}
}

func (o *ctl) healthCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "health",
		Short: "Check the cluster in a script: print nothing if it is healthy, and otherwise the worst problem",
		Long: "health is for scripts. It prints nothing if the cluster is healthy, and otherwise one line. With --json it always prints a line.\n\n" +
			"Exit codes: 0 if all keys are served, even if a line says that something needs attention, such as a store that is down\n" +
			"or a full disk; 1 if some are not, if that is unknown, or if no store answers; 2 if the input is invalid.",
		Example: "  raftplay ctl health\n  raftplay ctl health --json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			o.failed = func(err error) any { return unavailable(err) }
			return o.runHealthCheck((*client.Client).Assess, func(_ *client.Client, _ *client.ClusterHealth, h healthResult) error {
				if h.State == health.Healthy && !o.json {
					return nil
				}
				return o.printf(h, "%s", h.lastLine())
			})
		},
	}
}

// stopResult is the output of `ctl ok-to-stop` with --json.
type stopResult struct {
	Store  uint64 `json:"store"`
	OK     bool   `json:"ok"`
	Reason string `json:"reason,omitempty"`
}

func (o *ctl) okToStopCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "ok-to-stop STORE",
		Short: "Wait until no region needs a store for its majority",
		Long: "ok-to-stop waits until each region of a store has a majority of other voters that have answered, have caught up,\n" +
			"reach each other and are fit to serve. Run it before you stop a store, as in an upgrade. It changes nothing.\n\n" +
			"Exit codes: 0 if the store can be stopped; 1 if it is still needed after --timeout, or if no store answers; 2 if the input\n" +
			"is invalid.",
		Example: "  raftplay ctl ok-to-stop 2 --timeout 10m",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			id, err := storeID(args[0])
			if err != nil {
				return err
			}
			o.failed = func(err error) any { return stopResult{Store: id, Reason: err.Error()} }
			return o.run(func(ctx context.Context, c *client.Client) error {
				if err := checkStoreKnown(ctx, c, id); err != nil {
					return err
				}
				if err := c.AwaitStoppable(ctx, id); err != nil {
					return fmt.Errorf("do not stop S%d: %w", id, err)
				}
				return o.printf(stopResult{Store: id, OK: true}, "S%d can be stopped: every region has a majority without it", id)
			})
		},
	}
}

// runHealthCheck is run for work that prints the state of the cluster and of the client's own certificate. It fails if keys are unavailable.
func (o *ctl) runHealthCheck(
	assess func(*client.Client, context.Context) (*client.ClusterHealth, error), print func(*client.Client, *client.ClusterHealth, healthResult) error,
) error {
	return o.run(func(ctx context.Context, c *client.Client) error {
		h, err := assess(c, ctx)
		if err != nil {
			return err
		}
		for _, problem := range o.CertificateProblems() {
			h.Add(health.Problem{State: health.Degraded, Text: problem})
		}
		err = print(c, h, healthResult{
			State: h.State, Summary: h.Summary, Problems: append([]health.Problem{}, h.Problems...),
			Unknown: h.Unknown, RefusesWrites: h.RefusesWrites, Risk: h.Risk, Advice: repairAdvice(h),
		})
		if h.State == health.Unavailable {
			return cli.ErrPrinted
		}
		return err
	})
}

func (o *ctl) statusResult(clusterID uint64, h *client.ClusterHealth, summary healthResult) *statusResult {
	result := &statusResult{healthResult: summary, ClusterID: clusterID, Stores: []storeResult{}, Regions: []*regionResult{}}
	for _, s := range h.Stores {
		store := storeResult{
			ID: s.ID, Address: s.Address, Version: s.Version, Retired: s.Retired, Regions: s.Load.GetRegions(), Leaders: s.Load.GetLeaders()}
		store.Release = s.Version
		verdict := h.Report.Stores[s.ID]
		store.Needed, store.NoLeaders, store.NoReplicas = verdict.Needed, verdict.NoLeaders, verdict.NoReplicas
		if space := s.Facts.GetSpace(); space != nil {
			store.FreeBytes = new(space.GetFreeBytes())
		}
		if s.Err != nil {
			store.Error = s.Err.Error()
		}
		result.Stores = append(result.Stores, store)
	}
	for i := range h.Regions {
		result.Regions = append(result.Regions, o.regionStatus(&h.Regions[i]))
	}
	return result
}

func (o *ctl) regionStatus(h *client.RegionHealth) *regionResult {
	r := o.region(h.Region.Region)
	for i := range r.Peers {
		r.Peers[i].Down = slices.Contains(h.Down, r.Peers[i].Store)
		if lag, is := h.Lags[r.Peers[i].Store]; is {
			r.Peers[i].Lacks = &lag
		}
	}
	if h.Err != nil {
		r.Error, r.Unknown = h.Err.Error(), h.Unknown
		return r
	}
	d := h.Status.GetDetail()
	r.Leader, r.Term = h.Status.GetLeader().GetStoreId(), d.GetTerm()
	r.Log = &logResult{
		FirstIndex: d.GetFirstIndex(), LastIndex: d.GetLastIndex(), Commit: d.GetCommit(), Applied: d.GetApplied(), SizeBytes: d.GetSizeBytes()}
	return r
}

func (s *statusResult) print(out io.Writer) {
	fmt.Fprintf(out, "cluster %d\n\n", s.ClusterID)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "STORE\tADDRESS\tREGIONS\tLEADS\tVERSION")
	for _, store := range s.Stores {
		if store.Retired {
			fmt.Fprintf(table, "S%d\t%s\t-\t-\tretired\n", store.ID, store.Address)
			continue
		}
		if store.Error != "" {
			reason := strings.TrimPrefix(store.Error, store.Address)
			fmt.Fprintf(table, "S%d\t%s\t-\t-\tunreachable: %s\n", store.ID, store.Address, strings.TrimLeft(reason, ": "))
			continue
		}
		fmt.Fprintf(table, "S%d\t%s\t%d\t%d\t%s\n", store.ID, store.Address, store.Regions, store.Leaders, store.Release)
	}
	fmt.Fprintln(table)
	_ = table.Flush()
	fmt.Fprintln(table, "REGION\tSTART\tEND\tEPOCH\tLEADER\tTERM\tLOG\tAPPLIED\tBYTES\tPEERS")
	for _, r := range s.Regions {
		leader, log := "none", "-\t-\t-"
		if r.Leader != 0 {
			leader = fmt.Sprintf("S%d", r.Leader)
		} else if r.Unknown {
			leader = "unknown"
		}
		if r.Log != nil {
			log = fmt.Sprintf("%d-%d\t%d\t%d", r.Log.FirstIndex, r.Log.LastIndex, r.Log.Applied, r.Log.SizeBytes)
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%d.%d\t%s\t%d\t%s\t%s\n",
			r.ID, r.startText, r.endText, r.Version, r.ConfVer, leader, r.Term, log, r.formatPeers())
	}
	_ = table.Flush()
	fmt.Fprintln(out)
	if s.Risk != "" {
		fmt.Fprintln(out, s.Risk)
	}
	for _, problem := range slices.Backward(s.Problems) {
		if problem.Text != s.Summary {
			fmt.Fprintln(out, problem.Text)
		}
	}
	fmt.Fprintln(out, s.lastLine())
}

func (r *regionResult) formatPeers() string {
	var peers []string
	for _, p := range r.Peers {
		word := fmt.Sprintf("S%d", p.Store)
		if p.Role != "voter" {
			word += " " + p.Role
		}
		if p.Down {
			word += " down"
		} else if p.Lacks != nil {
			word += " behind"
		}
		peers = append(peers, word)
	}
	return strings.Join(peers, ", ")
}
