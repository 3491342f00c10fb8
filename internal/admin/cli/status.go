package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
)

type statusJSON struct {
	ID              string       `json:"id"`
	Controller      int32        `json:"controller"` // leader of the metadata quorum; -1: none is known
	Epoch           int32        `json:"epoch"`
	Topics          int          `json:"topics"`
	Partitions      int          `json:"partitions"`
	UnderReplicated int          `json:"underReplicated"`
	Leaderless      int          `json:"leaderless"`
	Nodes           []statusNode `json:"nodes"`
	Healthy         bool         `json:"healthy"`

	verdict      error // why Healthy is false
	quorumHidden bool  // the principal may not describe the quorum
}

type statusNode struct {
	ID      int32  `json:"id"`
	Address string `json:"address,omitempty"` // empty: it is no broker
	Rack    string `json:"rack,omitempty"`
	State   string `json:"state"`  // serving, fenced, unresponsive; controller: it is no broker
	Quorum  string `json:"quorum"` // leader, voter, observer, or nothing
	Leads   int    `json:"leads"`
	Has     int    `json:"replicas"`
	Behind  int    `json:"outOfSync"`
}

func clusterStatus() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "status", Short: "List each node's state, quorum role, leaders and replicas",
		Long: "List every registered node with its state (serving, fenced or unresponsive), its role in the " +
			"controller quorum, the " +
			"number of partitions that it leads, its replica count and the number of its replicas that are out " +
			"of sync.\n\n" +
			"The command exits with code 10 if there is no active controller, a broker is not serving, or a " +
			"partition is offline or under-replicated. Otherwise it exits with code 4 if you lack the DESCRIBE " +
			"permission on the cluster or on some topics.",
		Example: `  odradek cluster status
  odradek cluster status -o json`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, func(ctx context.Context, s *session, _ []string) error {
		told, err := s.status(ctx)
		if err != nil {
			return err
		}
		var lines [][]string
		for _, n := range told.Nodes {
			lines = append(lines, []string{strconv.Itoa(int(n.ID)), n.Address, n.Rack, n.State, n.Quorum, strconv.Itoa(n.Leads), strconv.Itoa(n.Has), strconv.Itoa(n.Behind)})
		}
		if out := s.cmd.OutOrStdout(); terminal(out) && !s.json() {
			quorum := fmt.Sprintf("controller %d, epoch %d", told.Controller, told.Epoch)
			if told.quorumHidden {
				quorum = "controller not visible to you"
			}
			fmt.Fprintf(out, "cluster %s, %s\n%s: %d under-replicated, %d offline\n\n", told.ID, quorum,
				count(int64(told.Partitions), "partition"), told.UnderReplicated, told.Leaderless)
		}
		if err := s.show(told, []string{"NODE", "ADDRESS", "RACK", "STATE", "QUORUM", "LEADERS", "REPLICAS",
			"OUT OF SYNC"}, lines, nil); err != nil {
			return err
		}
		return told.verdict
	})
}

func (s *session) status(ctx context.Context) (statusJSON, error) {
	told := statusJSON{Controller: -1, Epoch: -1, Nodes: []statusNode{}}
	found, err := s.checkHealth(ctx)
	if err == nil {
		err = found.TopicsErr
	}
	if err != nil {
		return told, err
	}
	told.ID, told.quorumHidden = found.Cluster.ID, found.QuorumDenied != nil
	down := false
	for _, b := range found.Brokers {
		n := statusNode{ID: b.ID, Address: b.Address, Rack: b.Rack, State: "serving"}
		if b.Fenced {
			n.State, down = "fenced", true
		} else if found.Unresponsive(b.ID) {
			n.State, down = "unresponsive", true
		}
		told.Nodes = append(told.Nodes, n)
	}
	if found.Quorum != nil {
		told.addQuorum(found.Quorum)
	}
	told.addTopics(found.Topics)
	if found.Leaderless {
		s.say("there is no controller, so the numbers of leaders and out-of-sync replicas may be outdated")
	}
	if found.Unseen > 0 {
		s.say("%s could not be checked: this user needs the DESCRIBE permission on all topics",
			count(int64(found.Unseen), "topic"))
	}
	for _, t := range found.Troubles {
		if t.IsDemotion() {
			s.say("%s", t.Text)
		}
	}
	told.verdict = incompleteCheck(found)
	if found.Leaderless || down || told.UnderReplicated > 0 || told.Leaderless > 0 {
		told.verdict = errUnhealthy
	}
	told.Healthy = told.verdict == nil
	return told, nil
}

func (t *statusJSON) addQuorum(q *clientlib.Quorum) {
	t.Controller, t.Epoch = q.Leader, q.Epoch
	told := quorumOf(q)
	for _, r := range told.Replicas {
		i := slices.IndexFunc(t.Nodes, func(n statusNode) bool { return n.ID == r.ID })
		if i < 0 {
			t.Nodes, i = append(t.Nodes, statusNode{ID: r.ID, State: "controller"}), len(t.Nodes)
		}
		t.Nodes[i].Quorum = r.Role
	}
	slices.SortFunc(t.Nodes, func(a, b statusNode) int { return int(a.ID) - int(b.ID) })
}

func (t *statusJSON) addTopics(topics []clientlib.Topic) {
	t.Topics = len(topics)
	of := func(id int32) *statusNode {
		if i := slices.IndexFunc(t.Nodes, func(n statusNode) bool { return n.ID == id }); i >= 0 {
			return &t.Nodes[i]
		}
		return new(statusNode) // nobody knows it
	}
	for i := range topics {
		for j := range topics[i].Partitions {
			p := &topics[i].Partitions[j]
			t.Partitions++
			if p.Leader < 0 {
				t.Leaderless++
			} else {
				of(p.Leader).Leads++
			}
			if len(p.ISR) < len(p.Settled()) {
				t.UnderReplicated++
			}
			for _, r := range p.Replicas {
				of(r).Has++
				if !slices.Contains(p.ISR, r) && !slices.Contains(p.Adding, r) {
					of(r).Behind++
				}
			}
		}
	}
}
