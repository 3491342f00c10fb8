package proto

import (
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// topicPattern tracks the topics that match GroupConfig.Pattern.
type topicPattern struct {
	matching  []string // sorted
	known     bool
	inFlight  bool
	refreshAt int64 // the earliest time of the next request
	failures  int
	pattern   *regexp.Regexp
}

// subscribed returns the member's subscribed topics. ok is false while they are not known yet.
func (g *Group) subscribed() (topics []string, ok bool) {
	if g.cfg.Pattern == nil {
		return g.cfg.Topics, true
	}
	return g.topics.matching, g.topics.known
}

// watchTopics starts a rebalance if the set of matching topics has changed or, on the group leader, if a topic's
// partition count has changed.
func (g *Group) watchTopics(c *Client) {
	if g.cfg.Pattern != nil && g.active {
		g.topics.pattern = g.cfg.Pattern
		g.topics.refresh(c)
	}
	if g.phase != groupStable || g.rejoin {
		return
	}
	if topics, ok := g.subscribed(); ok && !slices.Equal(topics, g.joined) {
		g.rejoin = true
	}
	if g.counts == nil {
		return
	}
	topics := subscribedTopics(g.members)
	counts, known := c.partitionCounts(topics)
	if known && slices.ContainsFunc(topics, func(name string) bool { return counts[name] != g.counts[name] }) {
		g.rejoin = true
	}
}

// partitionCounts returns the partition count of each topic, which is 0 if the topic does not exist. ok is false while
// any metadata is missing.
func (c *Client) partitionCounts(topics []string) (counts map[string]int32, ok bool) {
	counts, ok = map[string]int32{}, true
	for _, name := range topics {
		t := c.meta.want(name)
		ok = ok && t.heard >= 0
		counts[name] = int32(len(t.partitions))
	}
	return counts, ok
}

func (t *topicPattern) refresh(c *Client) {
	if t.inFlight || c.now < t.refreshAt {
		return
	}
	p := c.anyPeer()
	if p == nil {
		return
	}
	req := kmsg.NewPtrMetadataRequest() // a nil topic list requests all topics
	t.inFlight = c.ask(p, req, metadataVersion, tag{owner: ownGroup}, c.cfg.RequestTimeout)
}

func (t *topicPattern) backOff(c *Client) {
	t.inFlight = false
	t.failures++
	t.refreshAt = c.now + c.backoff(c.cfg.RetryBackoff, c.cfg.RetryBackoffMax, t.failures)
}

func (t *topicPattern) answered(c *Client, resp *kmsg.MetadataResponse) {
	if resp.ErrorCode != 0 {
		t.backOff(c)
		return
	}
	t.matching = nil
	for i := range resp.Topics {
		entry := &resp.Topics[i]
		if entry.Topic == nil || entry.IsInternal || entry.ErrorCode != 0 {
			continue
		}
		if at := t.pattern.FindStringIndex(*entry.Topic); at != nil && at[0] == 0 && at[1] == len(*entry.Topic) {
			t.matching = append(t.matching, *entry.Topic)
		}
	}
	slices.Sort(t.matching)
	t.inFlight, t.known, t.failures, t.refreshAt = false, true, 0, c.now+c.cfg.MetadataMaxAge
}
