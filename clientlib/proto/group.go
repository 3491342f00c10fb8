package proto

import (
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// GroupConfig is what a Group is made from. Zero values stand for the defaults in brackets, which
// are Kafka's of the same name.
//
// Durations count nanoseconds, although Kafka's properties count milliseconds. Applications use
// clientlib.GroupConfig, whose durations have the type time.Duration.
type GroupConfig struct {
	ID                string         // group.id
	InstanceID        string         // group.instance.id; empty: a dynamic member
	Topics            []string       // or Pattern
	Pattern           *regexp.Regexp // topics whose whole name matches, present and future ones
	Assignors         []Assignor     // partition.assignment.strategy [range, cooperative-sticky]
	SessionTimeout    int64          // session.timeout.ms [45 s]
	HeartbeatInterval int64          // heartbeat.interval.ms [3 s]
	MaxPollInterval   int64          // max.poll.interval.ms [5 min]
	AutoCommit        int64          // auto.commit.interval.ms [5 s]; negative: the application commits
	Rack              string

	NextGen        bool   // group.protocol=consumer (KIP-848): the coordinator assigns, and says how often it wants to hear of the member
	ServerAssignor string // group.remote.assignor, of NextGen; empty: what the coordinator takes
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

// groupPhase says how far a member is with joining.
type groupPhase uint8

const (
	groupOutside   groupPhase = iota // a JoinGroup is due, or under way
	groupAssigning                   // it leads, and waits to know the topics of all members
	groupSyncing                     // a SyncGroup is due, or under way
	groupStable
	groupClosed
)

// Group is a member of a consumer group by the classic protocol. It decides which partitions its
// Consumer reads.
//
// The application takes part in a rebalance within its polls: TakeEvent names partitions that it
// gets or loses, Handled says that it has done what it does then. A member that does not poll holds
// the others up, until MaxPollInterval is over.
type Group struct {
	cfg   GroupConfig
	k     *Consumer
	eager bool // partitions are given back before each rebalance

	phase      groupPhase
	member     string
	generation int32 // -1: no member of any
	protocol   string
	rejoin     bool // a rebalance is due or under way
	closing    bool
	awaitsID   bool   // the Join under way only asks for a member id
	asked      uint64 // Join, Sync or Heartbeat under way; 0: none
	last       uint64 // of requests
	since      int64  // not before: the next Join
	failures   int
	heard      int64  // when the coordinator last took us for a member
	beatAt     int64  // the next heartbeat
	failed     *Error // of joining; the next poll tells it
	fenced     *Error // another member has the instance id: this one is of no use any more
	why        *Error // what last went wrong and is tried again

	members []groupMember // as leader: of this generation
	plan    []kmsg.SyncGroupRequestGroupAssignment
	counts  map[string]int32 // as leader: partitions of the topics that plan was made for
	joined  []string         // topics that the last Join named
	topics  topicPattern

	polling bool
	joins   bool  // it has polled since it was last outside for good reason
	polled  int64 // when it last began or ended a poll

	owned    []TopicPartition // that the application was told to have, sorted
	previous []TopicPartition // of the last assignment, for the sticky assignor
	events   []groupEvent

	commits   []*groupCommit
	commitAt  int64 // the next auto commit
	positions positionLookup
	next      nextGen
}

// NewGroup makes the client's consumer a member of a group. It joins with the first poll.
func (c *Client) NewGroup(cfg GroupConfig, k *Consumer) *Group {
	g := &Group{cfg: cfg.withDefaults(), k: k, generation: -1}
	g.eager = !g.cfg.NextGen && slices.ContainsFunc(g.cfg.Assignors, func(a Assignor) bool { return !a.cooperative() })
	c.parts[ownGroup] = g
	return g
}

// BeginPoll tells that the application has dealt with what earlier polls returned, and waits for
// more.
func (g *Group) BeginPoll(c *Client, now int64) {
	g.polling, g.polled = true, now
	if !g.closing {
		g.joins = true
	}
	for _, p := range g.k.list {
		p.inGroup.dealt, p.inGroup.dealtEpoch = p.position, p.readEpoch
	}
	c.run(now)
}

// EndPoll tells that the application is at work.
func (g *Group) EndPoll(now int64) { g.polling, g.polled = false, now }

// Failure returns why the group cannot be joined, once. Only the failure of a fenced member stays.
func (g *Group) Failure() *Error {
	if g.fenced != nil {
		return g.fenced
	}
	err := g.failed
	g.failed = nil
	return err
}

// Owned are the partitions that the application has, sorted.
func (g *Group) Owned() []TopicPartition { return slices.Clone(g.owned) }

// Member is how the coordinator knows this member. The generation is -1 while it is none.
func (g *Group) Member() (id string, generation int32) { return g.member, g.generation }

func (g *Group) advance(c *Client) {
	if g.phase == groupClosed {
		return
	}
	g.watchPolls(c)
	g.watchSession(c)
	g.watchTopics(c)
	if g.phase == groupStable && !g.cfg.NextGen {
		g.giveBack(c)
		g.heartbeat(c)
	}
	if g.cfg.NextGen && g.closing && len(g.events) == 0 && len(g.owned) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Revoked, slices.Clone(g.owned)}})
	}
	g.autoCommit(c)
	g.prepareEvent(c)
	g.sendCommits(c)
	g.prepareEvent(c) // the commit that it waited for may have ended
	if g.cfg.NextGen {
		g.beat848(c)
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

// giveBack prepares the next Join: an eager member first gives back all that it has.
func (g *Group) giveBack(c *Client) {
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
	g.commitDealt(c, g.owned)
	g.phase, g.rejoin = groupOutside, false
}

// watchPolls leaves the group when the application has not polled for too long: others take over
// its partitions.
func (g *Group) watchPolls(c *Client) {
	if g.polling {
		g.polled = c.now
	}
	if !g.joins || g.closing || c.now < g.polled+g.cfg.MaxPollInterval {
		return
	}
	g.joins = false
	if g.cfg.InstanceID == "" && g.member != "" {
		if p, _ := c.coordinatorPeer(GroupCoordinator, g.cfg.ID, forAll); p != nil && p.ready() {
			g.last++ // nobody waits for the answer: without it the session ends
			c.ask(p, g.Leaving("the application has not polled for max.poll.interval.ms"), -1,
				tag{ownGroup, g.last}, c.cfg.RequestTimeout)
		}
		g.member = ""
	}
	g.lose()
}

// watchSession gives everything up when the coordinator has not been heard for a session: it may
// have given the partitions to others.
func (g *Group) watchSession(c *Client) {
	if g.phase != groupStable && g.asked != 0 {
		g.heard = c.now // no session ends while a Join or Sync waits
	}
	if g.generation >= 0 && c.now >= g.heard+g.cfg.SessionTimeout {
		g.lose()
	}
}

// lose takes up that this is no member of any generation: what it had may be read by others
// already.
func (g *Group) lose() {
	var kept []groupEvent
	lost := g.owned
	for _, e := range g.events {
		if e.telling || e.Kind == Lost {
			kept = append(kept, e)
		}
		if e.telling && e.Kind == Revoked {
			lost = without(lost, e.Partitions)
		}
	}
	for _, tp := range g.owned {
		g.k.remove(tp)
	}
	g.owned, g.events = nil, kept
	if len(lost) > 0 {
		g.events = append(g.events, groupEvent{GroupEvent: GroupEvent{Lost, lost}})
	}
	g.generation, g.asked, g.awaitsID, g.rejoin, g.phase = -1, 0, false, false, groupOutside
	g.members, g.plan, g.counts = nil, nil, nil
	g.next = nextGen{}
}

// without are the partitions of list that are not in other.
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
	if g.joins {
		soonest(g.polled + g.cfg.MaxPollInterval)
	}
	if g.generation >= 0 {
		soonest(g.heard + g.cfg.SessionTimeout)
		soonest(g.beatAt)
		if g.cfg.AutoCommit > 0 {
			soonest(g.commitAt)
		}
	}
	soonest(g.since)
	soonest(g.topics.since)
	soonest(g.positions.since)
	for _, m := range g.commits {
		soonest(m.since)
		soonest(m.until)
	}
	return at, ok
}

// peer returns the coordinator's connection for a purpose; nil while there is none. An error is
// final.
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
		g.positioned(c, p, a.tag.id, resp)
		return
	case *kmsg.MetadataResponse:
		g.topics.answered(c, resp)
		return
	}
	if g.asked != a.tag.id || g.phase == groupClosed {
		return // of a generation that is over, or of a Leave
	}
	g.asked, g.awaitsID = 0, false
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
		g.uncommitted(c, t.id, why)
		return
	case *kmsg.OffsetFetchRequest:
		g.positions.again(c, t.id)
		return
	case *kmsg.MetadataRequest:
		g.topics.again(c)
		return
	}
	if g.asked != t.id || g.phase == groupClosed {
		return
	}
	g.asked, g.awaitsID = 0, false
	switch req.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest: // whether it was heard nobody knows: everything is said again
		g.next.told = false
		g.since = c.now + c.cfg.RetryBackoff
	case *kmsg.HeartbeatRequest:
		g.beatAt = c.now + c.cfg.RetryBackoff
	case *kmsg.SyncGroupRequest, *kmsg.JoinGroupRequest: // whether it was carried out shows when we join again
		g.joinAgain(c, why)
	}
	g.why = why
}

// groupPosition is what a group knows of a partition that it reads.
type groupPosition struct {
	revoking   bool          // nothing more is given out of it
	dealt      record.Offset // the application has dealt with what is before
	dealtEpoch record.Epoch
	saved      record.Offset // as last committed; NoOffset: never, as far as is known
}

// uncommitted reports whether it is still to be found out where the group stands in a partition.
func (p *inPartition) uncommitted() bool { return p.start.kind == startCommitted }

// add has the consumer read a partition from where the group stands, unless the application seeks
// first.
func (k *Consumer) add(c *Client, tp TopicPartition) {
	k.remove(tp)
	p := &inPartition{topic: tp.Topic, partition: tp.Partition, watermark: record.NoOffset, logStart: record.NoOffset,
		nearby: -1}
	p.inGroup = groupPosition{dealt: record.NoOffset, saved: record.NoOffset}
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
