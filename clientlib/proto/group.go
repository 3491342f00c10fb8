package proto

import (
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// GroupConfig configures a Group. A zero value selects the default shown in brackets, which is also Kafka's default.
//
// Durations count nanoseconds, although Kafka's properties count milliseconds. Applications use clientlib.GroupConfig,
// whose durations have the type time.Duration.
type GroupConfig struct {
	ID                string         // group.id
	InstanceID        string         // group.instance.id; empty for a dynamic member
	Topics            []string       // set either Topics or Pattern
	Pattern           *regexp.Regexp // must match the whole name; includes future topics
	Assignors         []Assignor     // partition.assignment.strategy [range, cooperative-sticky]
	SessionTimeout    int64          // session.timeout.ms [45 s]
	HeartbeatInterval int64          // heartbeat.interval.ms [3 s]
	MaxPollInterval   int64          // max.poll.interval.ms [5 min]
	AutoCommit        int64          // auto.commit.interval.ms [5 s]; negative: the application commits
	Rack              string

	NextGen        bool   // group.protocol=consumer (KIP-848): the coordinator assigns and sets the intervals
	ServerAssignor string // group.remote.assignor for NextGen; empty lets the coordinator choose
}

func (cfg GroupConfig) withDefaults() GroupConfig {
	fill := func(p *int64, v int64) {
		if *p == 0 {
			*p = v
		}
	}
	fill(&cfg.SessionTimeout, 45*second)
	fill(&cfg.HeartbeatInterval, 3*second)
	fill(&cfg.MaxPollInterval, 300*second)
	fill(&cfg.AutoCommit, 5*second)
	if len(cfg.Assignors) == 0 {
		cfg.Assignors = []Assignor{AssignRange, AssignCooperativeSticky}
	}
	cfg.Topics = slices.Clone(cfg.Topics)
	slices.Sort(cfg.Topics)
	cfg.Topics = slices.Compact(cfg.Topics)
	return cfg
}

// groupPhase is a member's progress through the join protocol.
type groupPhase uint8

const (
	groupOutside   groupPhase = iota // a JoinGroup is due or in flight
	groupAssigning                   // the member is the leader, and waits for topic metadata
	groupSyncing                     // a SyncGroup is due or in flight
	groupStable
	groupClosed
)

// Group is the state machine of a consumer group member. It decides which partitions its Consumer reads. This file and
// groupjoin.go implement the classic protocol, and groupnextgen.go implements KIP-848.
//
// The application takes part in a rebalance during its polls: TakeEvent returns the partitions that it gains or loses,
// and Handled confirms that it has reacted. A member that does not poll blocks the rebalance until MaxPollInterval
// expires.
type Group struct {
	cfg      GroupConfig
	consumer *Consumer
	eager    bool // all partitions are revoked before each rebalance

	phase       groupPhase
	member      string
	generation  int32 // -1 while not a member
	protocol    string
	rejoin      bool // a rebalance is due or in progress
	closing     bool
	awaitsID    bool   // the JoinGroup in flight only requests a member ID
	inFlight    uint64 // the ID of the JoinGroup, SyncGroup or Heartbeat in flight, or 0
	lastID      uint64 // the last request ID used
	retryAt     int64  // the earliest time of the next JoinGroup
	failures    int
	confirmedAt int64  // when the coordinator last confirmed the membership
	heartbeatAt int64  // when the next heartbeat is due
	failed      *Error // a join failure, for the next poll to return
	fenced      *Error // permanent: another member has taken the instance ID
	lastErr     *Error // the last error that is being retried

	members []groupMember // leader only: the members of this generation
	plan    []kmsg.SyncGroupRequestGroupAssignment
	counts  map[string]int32 // leader only: the partition counts that plan is based on
	joined  []string         // the topics in the last JoinGroup
	topics  topicPattern

	polling bool
	active  bool  // the application is polling, so the member should be in the group
	polled  int64 // when a poll last began or ended

	owned    []TopicPartition // the partitions reported to the application, sorted
	previous []TopicPartition // the last assignment, for the sticky assignor
	events   []groupEvent

	commits   []*groupCommit
	commitAt  int64 // when the next automatic commit is due
	positions positionLookup
	next      nextGen
}

// NewGroup makes the client's consumer a member of a group. The member joins during the first poll.
func (c *Client) NewGroup(cfg GroupConfig, k *Consumer) *Group {
	g := &Group{cfg: cfg.withDefaults(), consumer: k, generation: -1}
	g.eager = !g.cfg.NextGen && slices.ContainsFunc(g.cfg.Assignors, func(a Assignor) bool { return !a.cooperative() })
	c.parts[ownGroup] = g
	return g
}

// BeginPoll records that the application has processed the results of earlier polls and is waiting for more.
func (g *Group) BeginPoll(c *Client, now int64) {
	g.polling, g.polled = true, now
	if !g.closing {
		g.active = true
	}
	for _, p := range g.consumer.list {
		p.inGroup.processed, p.inGroup.processedEpoch = p.position, p.readEpoch
	}
	c.run(now)
}

// EndPoll records that the application is processing records.
func (g *Group) EndPoll(now int64) { g.polling, g.polled = false, now }

// Failure returns the reason why the member cannot join, and clears it. Only the error of a fenced member is permanent.
func (g *Group) Failure() *Error {
	if g.fenced != nil {
		return g.fenced
	}
	err := g.failed
	g.failed = nil
	return err
}

// Owned returns the application's partitions, sorted.
func (g *Group) Owned() []TopicPartition { return slices.Clone(g.owned) }

// Member returns the member ID and generation. The generation is -1 while the client is not a member.
func (g *Group) Member() (id string, generation int32) { return g.member, g.generation }

func (g *Group) advance(c *Client) {
	if g.phase == groupClosed {
		return
	}
	g.watchPolls(c)
	g.watchSession(c)
	g.watchTopics(c)
	if g.phase == groupStable && !g.cfg.NextGen {
		g.prepareRejoin(c)
		g.heartbeat(c)
	}
	if g.cfg.NextGen && g.closing && len(g.events) == 0 && len(g.owned) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, slices.Clone(g.owned)}})
	}
	g.autoCommit(c)
	g.prepareEvent(c)
	g.sendCommits(c)
	g.prepareEvent(c) // the commit that the event waited for may have ended
	if g.cfg.NextGen {
		g.heartbeat848(c)
	} else if g.phase == groupOutside {
		g.join(c)
	}
	if g.phase == groupAssigning {
		g.assign(c)
	}
	if g.phase == groupSyncing {
		g.sync(c)
	}
	g.lookUpPositions(c)
}

// prepareRejoin prepares the next JoinGroup. An eager member first revokes all its partitions.
func (g *Group) prepareRejoin(c *Client) {
	if !g.rejoin && !g.closing || len(g.events) > 0 {
		return
	}
	if (g.eager || g.closing) && len(g.owned) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, slices.Clone(g.owned)}})
		return
	}
	if g.closing {
		return
	}
	g.commitProcessed(c, g.owned)
	g.phase, g.rejoin = groupOutside, false
}

// watchPolls leaves the group if the application has not polled within MaxPollInterval, so that other members take over
// its partitions.
func (g *Group) watchPolls(c *Client) {
	if g.polling {
		g.polled = c.now
	}
	if !g.active || g.closing || c.now < g.polled+g.cfg.MaxPollInterval {
		return
	}
	g.active = false
	if g.cfg.InstanceID == "" && g.member != "" {
		if p, _ := c.coordinatorPeer(GroupCoordinator, g.cfg.ID, forAll); p != nil && p.ready() {
			g.lastID++ // best effort: if the request is lost, the session expires
			c.ask(p, g.Leaving("the application has not polled for max.poll.interval.ms"), -1,
				tag{ownGroup, g.lastID}, c.cfg.RequestTimeout)
		}
		g.member = ""
	}
	g.loseMembership()
}

// watchSession drops all partitions if the coordinator has not responded for a whole session, because it may have
// assigned them to other members.
func (g *Group) watchSession(c *Client) {
	if g.phase != groupStable && g.inFlight != 0 {
		g.confirmedAt = c.now // a session does not expire during JoinGroup or SyncGroup
	}
	if g.generation >= 0 && c.now >= g.confirmedAt+g.cfg.SessionTimeout {
		g.loseMembership()
	}
}

// loseMembership handles the loss of membership. Other members may already be consuming the partitions.
func (g *Group) loseMembership() {
	var kept []groupEvent
	lost := g.owned
	for _, e := range g.events {
		if e.delivered || e.Kind == Lost {
			kept = append(kept, e)
		}
		if e.delivered && e.Kind == Revoked {
			lost = without(lost, e.Partitions)
		}
	}
	for _, tp := range g.owned {
		g.consumer.remove(tp)
	}
	g.owned, g.events = nil, kept
	if len(lost) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Lost, lost}})
	}
	g.generation, g.inFlight, g.awaitsID, g.rejoin, g.phase = -1, 0, false, false, groupOutside
	g.members, g.plan, g.counts = nil, nil, nil
	g.next = nextGen{}
}

// without returns the partitions of list that are not in other.
func without(list, other []TopicPartition) (out []TopicPartition) {
	for _, tp := range list {
		if !slices.Contains(other, tp) {
			out = append(out, tp)
		}
	}
	return out
}

func (g *Group) deadline(c *Client) (at int64, ok bool) {
	soonest := func(t int64) {
		if t > c.now && (!ok || t < at) {
			at, ok = t, true
		}
	}
	if g.phase == groupClosed {
		return 0, false
	}
	if g.active {
		soonest(g.polled + g.cfg.MaxPollInterval)
	}
	if g.generation >= 0 {
		soonest(g.confirmedAt + g.cfg.SessionTimeout)
		soonest(g.heartbeatAt)
		if g.cfg.AutoCommit > 0 {
			soonest(g.commitAt)
		}
	}
	soonest(g.retryAt)
	soonest(g.topics.refreshAt)
	soonest(g.positions.retryAt)
	for _, m := range g.commits {
		soonest(m.retryAt)
		soonest(m.until)
	}
	return at, ok
}

// peer returns a connection to the coordinator, or nil while there is none. An error is not retriable.
func (g *Group) peer(c *Client, use purpose) (*peer, *Error) {
	p, err := c.coordinatorPeer(GroupCoordinator, g.cfg.ID, use)
	if err != nil || p == nil || !c.reach(p) {
		return nil, err
	}
	return p, nil
}

func (g *Group) error(op string, from *peer, code errcode.Code) *Error {
	return &Error{Op: op + " " + g.cfg.ID, Partition: -1, Broker: from.address, Code: code}
}

func (g *Group) answered(c *Client, p *peer, a *reply) {
	switch resp := a.resp.(type) {
	case *kmsg.OffsetCommitResponse:
		g.committed(c, p, a.tag.id, resp)
		return
	case *kmsg.OffsetFetchResponse:
		g.onOffsetFetch(c, p, a.tag.id, resp)
		return
	case *kmsg.MetadataResponse:
		g.topics.answered(c, resp)
		return
	}
	if g.inFlight != a.tag.id || g.phase == groupClosed {
		return // a response for an old generation, or to LeaveGroup
	}
	g.inFlight, g.awaitsID = 0, false
	switch resp := a.resp.(type) {
	case *kmsg.JoinGroupResponse:
		g.onJoined(c, p, resp)
	case *kmsg.SyncGroupResponse:
		g.onSynced(c, p, resp)
	case *kmsg.HeartbeatResponse:
		g.onHeartbeat(c, p, errcode.Code(resp.ErrorCode))
	case *kmsg.ConsumerGroupHeartbeatResponse:
		g.onHeartbeat848(c, p, resp)
	}
}

func (g *Group) lost(c *Client, at *peer, t tag, req kmsg.Request, cause error) {
	why := &Error{Op: "the coordinator of " + g.cfg.ID, Partition: -1, Broker: at.address, Cause: cause}
	c.forgetCoordinator(GroupCoordinator, g.cfg.ID)
	switch req.(type) {
	case *kmsg.OffsetCommitRequest:
		g.retryCommit(c, t.id, why)
		return
	case *kmsg.OffsetFetchRequest:
		g.positions.backOff(c, t.id)
		return
	case *kmsg.MetadataRequest:
		g.topics.backOff(c)
		return
	}
	if g.inFlight != t.id || g.phase == groupClosed {
		return
	}
	g.inFlight, g.awaitsID = 0, false
	switch req.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest: // the outcome is unknown, so resend the full state
		g.next.synced = false
		g.retryAt = c.now + c.cfg.RetryBackoff
	case *kmsg.HeartbeatRequest:
		g.heartbeatAt = c.now + c.cfg.RetryBackoff
	case *kmsg.SyncGroupRequest, *kmsg.JoinGroupRequest: // the next JoinGroup reveals the outcome
		g.joinAgain(c, why)
	}
	g.lastErr = why
}

// groupPosition is the group's state for one assigned partition.
type groupPosition struct {
	revoking       bool          // no more records are returned from it
	processed      record.Offset // the application has processed all records before this offset
	processedEpoch record.Epoch
	saved          record.Offset // the last committed offset, or NoOffset if none is known
}

// needsCommittedOffset reports whether the partition is waiting for the lookup of its committed offset.
func (p *inPartition) needsCommittedOffset() bool { return p.start.kind == startCommitted }

// add assigns a partition to the consumer. It starts at the committed offset, unless the application seeks first.
func (k *Consumer) add(c *Client, tp TopicPartition) {
	k.remove(tp)
	p := &inPartition{topic: tp.Topic, partition: tp.Partition, watermark: record.NoOffset, logStart: record.NoOffset,
		nearby: -1}
	p.inGroup = groupPosition{processed: record.NoOffset, saved: record.NoOffset}
	i, _ := slices.BinarySearchFunc(k.list, p, compareParts)
	k.list = slices.Insert(k.list, i, p)
	c.meta.want(tp.Topic)
	k.seek(p, c.now, Start{kind: startCommitted})
}

func (k *Consumer) remove(tp TopicPartition) {
	k.list = slices.DeleteFunc(k.list, func(p *inPartition) bool {
		return p.topic == tp.Topic &&
			p.partition == tp.Partition
	})
}
