// Package election checks a node's part in the metadata quorum: its roles and votes, its responses, and its life
// cycle. The rules come from the Raft paper (sections 5.2 and 5.4.1), KIP-595, KIP-630, KIP-631, KIP-853 and KIP-996.
// They use only the messages that the process has received, its log, and its clock. Start reading at Checker.Observe,
// and at the tables in roles.go and responses.go.
package election

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/core/config"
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
	config *config.Node
	boot   *contract.Boot

	fetchTimeout, electionTimeout, backoff clock.Time

	now                  clock.Time               // on the process's monotonic clock
	was, is              oracle.QuorumState       // before and after the current step
	since                clock.Time               // when the node took its role in its epoch
	votedAt              clock.Time               // when it last cast a vote, which restarts its election timeout
	votersAt             clock.Time               // when the voters in its log last changed
	learnedAt            clock.Time               // when a change or a read may have shown it new voters
	storedAt             clock.Time               // when its quorum-state last became durable
	fetchedAt            clock.Time               // when it last received a successful fetch response
	storing              map[contract.Slot]uint64 // the versions of the small files that are not durable yet
	own                  oracle.MetadataReplica   // the result of replica in this step, if Voters is not nil
	loads                []contract.JobID         // the pending reads of its metadata log and snapshots
	voters, votersBefore oracle.Voters            // after and before the current step
	step                 *oracle.Step
	stopping             bool
	unchecked            bool // the current step is only tracked

	unsynced []unsyncedBatch // of the metadata log, oldest first
	demoted  bool            // it may have demoted its own broker

	messages
	ballots map[requestID]ballot // the Vote requests that have no response yet
	requests
	served
	snapshots snapshots
	life      lifeCycle
}

// Logs describes the nodes' metadata logs.
type Logs interface {
	ReplicaOf(record.NodeID) oracle.MetadataReplica
	HostOf(record.NodeID) string
	VotersEnd(record.NodeID) record.Offset
	LastBatchUpTo(record.NodeID, record.Epoch) oracle.Batch
	// Voted checks that a vote is durable, and the only one of its epoch across restarts.
	Voted(id record.NodeID, epoch record.Epoch, candidate record.NodeID)
}

// New returns the checker for a new process of a node.
func New(run oracle.Run, node oracle.Node, cfg *config.Node, quorum Logs) *Checker {
	return &Checker{run: run, name: node.Name, self: node.ID, quorum: quorum, config: cfg,
		fetchTimeout: millis(cfg.Quorum.FetchMs), electionTimeout: millis(cfg.Quorum.ElectionMs),
		backoff: millis(cfg.Quorum.BackoffMs), storing: map[contract.Slot]uint64{}, messages: newMessages(),
		ballots: map[requestID]ballot{}, served: newServed()}
}

func millis(ms int64) clock.Time { return clock.Time(min(ms, 1<<40)) * clock.Millisecond }

// Observe checks one step of a node that does not halt. wakeUp is the time of the next timeout that the core requests.
func (c *Checker) Observe(s *oracle.Step, now, wakeUp contract.Instant) {
	c.step, c.now, c.was, c.is, c.own.Voters = s, clock.Time(now), c.is, s.Core.Quorum(), nil
	if c.boot == nil { // the first role comes from the disk
		c.boot, c.was, c.since = s.Event.Boot, c.is, c.now
		c.leaders[leadership{c.is.Epoch, c.is.Leader}] = true
		if c.is.Role == leader && c.mayLead() != "" && !c.abstains(c.self) {
			c.fail("starts as the leader of quorum epoch %d, but is not the only voter", c.is.Epoch)
		}
	}
	c.stopping = c.stopping || s.Event.Kind == contract.EvStop
	c.trackTimeouts(s)
	c.trackSyncs(s)
	c.receive()
	c.trackSnapshots()
	c.checkResponses()
	c.checkLifeCycle()
	c.trackRequests()
	if c.is.Role != c.was.Role || c.is.Epoch != c.was.Epoch {
		c.checkChange()
		c.since = c.now
		c.forgetRole()
	}
	if !c.unchecked {
		c.checkVotes()
	}
	c.send()
	if at := clock.Time(wakeUp); at > c.now {
		c.checkWakeUp(at)
	}
}

// checkWakeUp verifies that nothing becomes overdue before the next timeout that the core has requested. The check
// fails even if another event would wake the core in time. Pauses need no allowance, because a core with an expired
// timer requests a timeout at once.
func (c *Checker) checkWakeUp(wakeUp clock.Time) {
	now := c.now
	c.now = wakeUp
	why := c.shutdownDue()
	if !c.stopping {
		why = cmp.Or(why, rules[c.is.Role].due(c), c.responseDue(), c.lifeCycleDue())
	}
	if c.now = now; why != "" {
		c.fail("is %s in quorum epoch %d and requests no timeout for %s, although by then %s", c.is.Role, c.is.Epoch,
			wakeUp-now, why)
	}
}

// Track follows a step without checking it. The node belongs to a second cluster, whose voters the oracles do not know,
// but what it learns there still counts if it joins the original cluster.
func (c *Checker) Track(s *oracle.Step, now contract.Instant) {
	c.unchecked = true
	c.Observe(s, now, now)
	c.unchecked = false
}

// trackTimeouts notes the local events that start or restart a timeout.
func (c *Checker) trackTimeouts(s *oracle.Step) {
	if c.votersBefore = c.voters; c.is.Voted != c.was.Voted {
		c.votedAt = c.now
	}
	if c.is.LogEnd != c.was.LogEnd || c.voters == nil {
		if voters := c.replica().Voters; !slices.Equal(voters, c.voters) {
			c.voters, c.votersAt, c.learnedAt = voters, c.now, c.now
		}
	}
	if s.Event.Kind == contract.EvStored && s.Event.Slot == contract.QuorumStateSlot {
		c.storedAt = c.now
	}
	if s.Event.Kind == contract.EvStored && s.Event.Version >= c.storing[s.Event.Slot] {
		delete(c.storing, s.Event.Slot)
	}
	for i := range s.Effects.Stores {
		c.storing[s.Effects.Stores[i].Slot] = s.Effects.Stores[i].Version
	}
	if i := slices.Index(c.loads, s.Event.Job); i >= 0 && s.Event.Kind == contract.EvLoaded {
		c.loads, c.learnedAt = slices.Delete(c.loads, i, i+1), c.now
	}
	for i := range s.Effects.Jobs {
		job := &s.Effects.Jobs[i] // an active controller reads only to serve other nodes
		if job.Kind == contract.JobLoad && !c.is.Active && (job.Stream == stream.Metadata || job.Slot.Name != "") {
			c.loads = append(c.loads, job.ID)
		}
	}
}

// storesState reports whether the node's messages wait until its quorum-state is durable.
func (c *Checker) storesState() bool {
	return c.storedAt == 0 || c.storing[contract.QuorumStateSlot] > 0
}

// releasesMessages reports whether the messages of this step may have waited for the disk since an earlier state.
func (c *Checker) releasesMessages() bool {
	return c.step.Event.Kind == contract.EvStored && c.step.Event.Slot == contract.QuorumStateSlot
}

func (c *Checker) replica() *oracle.MetadataReplica {
	if c.own.Voters == nil {
		c.own = c.quorum.ReplicaOf(c.self)
	}
	return &c.own
}

// disk identifies this node and its metadata directory.
func (c *Checker) disk() oracle.Voter {
	return oracle.Voter{ID: c.self, Directory: c.boot.Dirs[contract.MetadataDir].ID}
}

// voter returns the voter with a node ID, according to this node's log.
func (c *Checker) voter(id record.NodeID) (oracle.Voter, bool) {
	for _, v := range c.replica().Voters {
		if v.ID == id {
			return v, true
		}
	}
	return oracle.Voter{}, false
}

// knowsVoters reports whether the node has read the voters that the oracle finds in its log.
func (c *Checker) knowsVoters() bool {
	return c.readLog && len(c.loads) == 0 && c.is.LogEnd > 0 && c.is.LogEnd == c.replica().End &&
		!c.snapshots.fetching && !c.votersUntracked()
}

// isMajority reports whether this node and the others for which holds is true are a majority of the voters in its log.
func (c *Checker) isMajority(holds func(record.NodeID) bool) bool {
	return c.replica().Voters.Majority(func(v oracle.Voter) bool { return v.ID == c.self || holds(v.ID) })
}

func (c *Checker) fail(format string, args ...any) {
	if !c.unchecked {
		c.run.Broken("precondition", c.name+" "+fmt.Sprintf(format, args...))
	}
}
