// Package election checks each change of a node's role in the metadata quorum, and each vote. The rules come from the
// Raft paper (sections 5.2 and 5.4.1), KIP-595, KIP-853 and KIP-996. They use only the messages that the process has
// received, and its clock. Start reading at the table in roles.go.
package election

import (
	"fmt"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

// Checker observes one process, from its start.
type Checker struct {
	run    oracle.Run
	name   string
	self   record.NodeID
	quorum Logs

	fetchTimeout, electionTimeout, backoff clock.Time

	now       clock.Time         // on the process's monotonic clock
	was, is   oracle.QuorumState // before and after the current step
	since     clock.Time         // when the node took its role in its epoch
	votedAt   clock.Time         // when it last cast a vote, which restarts its election timeout
	votersAt  clock.Time         // when the voters in its log last changed
	storedAt  clock.Time         // when its quorum-state last became durable
	fetchedAt clock.Time         // when it last received a successful fetch response
	overdueAt clock.Time         // when it first ran a timer although a change of its role was due, or 0
	loads     []contract.JobID   // the pending reads of its metadata log and snapshots
	voters    oracle.Voters
	step      *oracle.Step
	started   bool
	stopping  bool
	unchecked bool // the current step is only tracked

	messages
	ballots map[requestID]ballot // the Vote requests that have no response yet
}

// Logs describes the nodes' metadata logs.
type Logs interface {
	ReplicaOf(record.NodeID) oracle.MetadataReplica
	// Voted checks that a vote is durable, and the only one of its epoch across restarts.
	Voted(id record.NodeID, epoch record.Epoch, candidate record.NodeID)
}

// New returns the checker for a new process of a node.
func New(run oracle.Run, node oracle.Node, quorum Logs) *Checker {
	return &Checker{run: run, name: node.Name, self: node.ID, quorum: quorum, fetchTimeout: clock.Second,
		electionTimeout: clock.Second, backoff: clock.Second, messages: newMessages(), ballots: map[requestID]ballot{}}
}

// Observe checks one step of a node that does not halt.
func (c *Checker) Observe(s *oracle.Step, now contract.Instant) {
	c.step, c.now, c.was, c.is = s, clock.Time(now), c.is, s.Core.Quorum()
	if !c.started { // the first role comes from the disk
		c.started, c.was, c.since = true, c.is, c.now
		c.configure(s.Event.Boot)
		c.leaders[leadership{c.is.Epoch, c.is.Leader}] = true
		if s.Event.Boot != nil && c.is.Role == leader && !c.replica().Replaced && c.mayLead() != "" {
			c.fail("starts as the leader of quorum epoch %d, but is not the only voter", c.is.Epoch)
		}
	}
	c.stopping = c.stopping || s.Event.Kind == contract.EvStop
	c.trackTimeouts(s)
	c.receive()
	if c.is.Role != c.was.Role || c.is.Epoch != c.was.Epoch {
		c.checkChange()
		c.since, c.overdueAt = c.now, 0
		c.forgetRole()
	} else if s.Event.Kind == contract.EvTimeout {
		c.checkDue()
	}
	if !c.unchecked {
		c.checkVotes()
	}
	c.send()
}

// Track follows a step without checking it. The node belongs to a second cluster, whose voters the oracles do not know,
// but what it learns there still counts if it joins the original cluster.
func (c *Checker) Track(s *oracle.Step, now contract.Instant) {
	c.unchecked = true
	c.Observe(s, now)
	c.unchecked = false
}

// trackTimeouts notes the local events that start or restart a timeout.
func (c *Checker) trackTimeouts(s *oracle.Step) {
	if c.is.Voted != c.was.Voted {
		c.votedAt = c.now
	}
	if c.is.LogEnd != c.was.LogEnd || c.voters == nil {
		if voters := c.replica().Voters; !slices.Equal(voters, c.voters) {
			c.voters, c.votersAt = voters, c.now
		}
	}
	if s.Event.Kind == contract.EvStored && s.Event.Slot == contract.QuorumStateSlot {
		c.storedAt = c.now
	}
	if i := slices.Index(c.loads, s.Event.Job); i >= 0 && s.Event.Kind == contract.EvLoaded {
		c.loads, c.votersAt = slices.Delete(c.loads, i, i+1), c.now
	}
	for i := range s.Effects.Jobs {
		job := &s.Effects.Jobs[i]
		if job.Kind == contract.JobLoad && (job.Stream == stream.Metadata || job.Slot.Name != "") {
			c.loads = append(c.loads, job.ID)
		}
	}
}

func (c *Checker) configure(boot *contract.Boot) {
	if boot == nil {
		return
	}
	for _, kv := range boot.Config {
		ms, _ := strconv.Atoi(kv.Value) // the node has validated these properties
		switch kv.Key {
		case "controller.quorum.fetch.timeout.ms":
			c.fetchTimeout = clock.Time(ms) * clock.Millisecond
		case "controller.quorum.election.backoff.max.ms":
			c.backoff = clock.Time(ms) * clock.Millisecond
		case "controller.quorum.election.timeout.ms":
			c.electionTimeout = clock.Time(ms) * clock.Millisecond
		}
	}
}

func (c *Checker) replica() oracle.MetadataReplica { return c.quorum.ReplicaOf(c.self) }

// isMajority reports whether this node and the others for which holds is true are a majority of the voters in its log.
func (c *Checker) isMajority(holds func(record.NodeID) bool) bool {
	return c.replica().Voters.Majority(func(v oracle.Voter) bool { return v.ID == c.self || holds(v.ID) })
}

func (c *Checker) fail(format string, args ...any) {
	if !c.unchecked {
		c.run.Broken("precondition", c.name+" "+fmt.Sprintf(format, args...))
	}
}
