// Package health diagnoses the problems of a cluster. It reports one problem for each cause, with the most severe
// first. The CLI and the console both use it, so that they agree. Start with Checker.Check and Assess.
package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/evidence"
	"odradek/internal/base/trouble"
	"odradek/internal/services/mirroring"
)

// Urgency is how soon an operator has to act.
type Urgency = trouble.Urgency

// The urgencies.
const (
	Now   = trouble.Now
	Soon  = trouble.Soon
	Watch = trouble.Watch
)

// Trouble is one root cause, with its consequences.
type Trouble = trouble.Trouble

// Report is the result of one health check.
type Report struct {
	*State
	Troubles   []Trouble // the most severe first
	Partitions int
	Led        int // partitions whose leader responds
	Online     int // brokers that are online

	UnderReplicated int // partitions with a replica that is not in the ISR

	lagging []int32 // the running brokers that are out of sync, although they have no other problem
}

// Healthy reports whether the cluster has no problems. Warnings do not count, so they do not block an upgrade.
func (r *Report) Healthy() bool { return r.Count() == 0 }

// Count returns the number of problems.
func (r *Report) Count() (n int) {
	for i := range r.Troubles {
		if r.Troubles[i].Urgency != Watch {
			n++
		}
	}
	return n
}

// Summary describes the cluster's health in one sentence.
func (r *Report) Summary() string {
	return strings.TrimSpace(r.Headline() + " " + r.PartitionSummary())
}

// Headline counts the problems, and names the problem if there is only one.
func (r *Report) Headline() string {
	if r.Count() > 0 && r.Faults() == 0 {
		return "The health check is incomplete because you lack permissions."
	}
	switch n := r.Count(); n {
	case 0:
		return "The cluster is healthy."
	case 1:
		return "1 problem: " + r.Troubles[0].Text + "."
	default:
		return fmt.Sprintf("%d problems.", n)
	}
}

// Offline is the number of partitions that have no leader, or whose leader does not respond.
func (r *Report) Offline() int { return r.Partitions - r.Led }

// PartitionSummary counts the under-replicated and the offline partitions. It is empty for a healthy cluster.
func (r *Report) PartitionSummary() string {
	var sentences []string
	count := func(n int, state string) {
		verb := "are"
		if n == 1 {
			verb = "is"
		}
		sentences = append(sentences,
			fmt.Sprintf("%d of %s %s %s.", n, trouble.Plural(r.Partitions, "partition"), verb, state))
	}
	if r.UnderReplicated > 0 {
		count(r.UnderReplicated, "under-replicated")
	}
	if r.Offline() > 0 {
		count(r.Offline(), "offline")
	} else if !r.Healthy() && r.TopicsErr == nil && r.Denied() == nil { // otherwise some partitions were not checked
		sentences = append(sentences, "No partition is offline.")
	}
	if r.Leaderless {
		sentences = append(sentences, "Without a controller, leaders and in-sync replicas may be outdated.")
	}
	return strings.Join(sentences, " ")
}

// Severity returns the label that people see for an urgency. JSON and metrics use Urgency.String.
func Severity(u Urgency) string {
	return [...]string{Now: "Critical", Soon: "Warning", Watch: "Notice"}[u]
}

// State is the data that was collected from a cluster. Each part that is missing has an error.
type State struct {
	At         time.Time
	Cluster    clientlib.Cluster
	Brokers    []clientlib.Registered
	Topics     []clientlib.Topic
	TopicsErr  error
	Quorum     *clientlib.Quorum // nil if the cluster has no quorum or did not report it
	Leaderless bool              // no broker reports an active controller
	Dirs       []clientlib.LogDir
	Silent     map[int32]error            // brokers that did not describe their log directories
	Unseen     int                        // topics that this user may not describe
	MinInSync  map[string]int             // min.insync.replicas of the under-replicated topics
	Throttled  bool                       // a broker has a throttle that a command has set for reassignments
	Groups     []clientlib.DescribedGroup // the groups that are rebalancing

	Transactions []clientlib.DescribedTransaction // the open transactions

	Tier []clientlib.TierStatus // the status of the brokers that have an object store

	QuorumDenied error // the principal may not describe the quorum

	// Throttles are the replication throttles that apply to the out-of-sync replicas of each broker.
	Throttles map[int32][]Throttle

	configs   map[int32]brokerConfigs
	lag       map[int32]lagTrend
	truncated map[int32]evidence.Truncations // by broker
	// The brokers that have paused retention and compaction, by position in Cluster.Brokers; nil for the others.
	pausedDeletions []*Trouble
	// Failed dynamic configs, by position in Cluster.Brokers; nil if none failed.
	configFailures []*Trouble
	reported       [][]Trouble             // what each broker has detected itself
	shares         []clientlib.ShareDetail // sorted by group
	mirrors        []*mirroring.Status
	groupDeny      trouble.GroupDenyGaps
}

// Assess returns the problems in a State.
func (s *State) Assess() *Report {
	a := &assessment{State: s, report: &Report{State: s}, outOfSync: map[int32]int{},
		unresponsiveLeaders: map[int32]int{}}
	a.reportedProblems()
	a.controllers()
	a.brokers()
	a.directories()
	a.truncations()
	a.dynamicConfigs()
	a.report.Troubles = append(a.report.Troubles, s.groupDeny.Troubles()...)
	a.permissions()
	a.partitions()
	a.followers()
	a.moves()
	a.racks()
	a.settings()
	a.groups()
	a.deadLetters()
	a.transactions()
	a.objectStore()
	a.mirrorProblems()
	slices.SortStableFunc(a.report.Troubles, compareTroubles)
	return a.report
}

type assessment struct {
	*State
	report              *Report
	outOfSync           map[int32]int // by broker, the number of partitions whose ISR lacks it
	unresponsiveLeaders map[int32]int // by unresponsive broker, the number of partitions that it leads
}

func (a *assessment) add(t Trouble) { a.report.Troubles = append(a.report.Troubles, t) }

// brokerTrouble returns the problem that was found for a broker itself, or nil.
func (a *assessment) brokerTrouble(broker int32) *Trouble {
	for i := range a.report.Troubles {
		if t := &a.report.Troubles[i]; t.Broker == broker && t.Urgency != Watch {
			return t
		}
	}
	return nil
}

// offline reports whether a broker is offline.
func (s *State) offline(id int32) bool {
	i := slices.IndexFunc(s.Brokers, func(b clientlib.Registered) bool { return b.ID == id })
	return i < 0 || s.Brokers[i].Fenced
}
