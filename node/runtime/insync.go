package runtime

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/node/runtime/trouble"
)

const (
	// inSyncEvery is how often a node that has started looks whether its replicas are in sync.
	inSyncEvery = 250 * time.Millisecond
	// copyEvery is how often it looks whether those that are not get on.
	copyEvery = 5 * time.Second
	// copyPatience is how long none of them may make progress before the node logs a warning.
	copyPatience = time.Minute
)

// comeback is the time from a start until the replicas of the node are in sync again. Who updates
// one node after another waits for that, since the next one may be what the others need for
// min.insync.replicas. Once it is over a replica that falls behind does not bring it back.
type comeback struct{ over atomic.Bool }

// behind returns the replicas of this broker that its readiness waits for.
func (n *Node) behind() (ids []stream.ID, told *trouble.Trouble) {
	img := n.Image()
	if ids = core.OutOfSync(img, n.cfg.NodeID, len(n.OfflineDirs()) > 0); len(ids) == 0 || !n.cfg.Broker {
		return nil, nil
	}
	all := 0
	for t := range img.Topics() {
		all += len(t.Partitions)
	}
	example, _ := img.TopicByID(ids[0].Topic)
	t := trouble.Behind(int32(n.cfg.NodeID), len(ids), all)
	t.Effect = fmt.Sprintf("one example is %s-%d", example.Name, ids[0].Partition)
	return ids, &t
}

// returning says what the node still copies after its start; nothing: its replicas are in sync, or
// have been.
func (n *Node) returning() string {
	if n.comeback.over.Load() {
		return ""
	}
	_, told := n.behind()
	if told == nil {
		n.comeback.over.Store(true)
		return ""
	}
	return told.Line()
}

// comeBack ends the comeback when it is over, also where nobody asks.
func (n *Node) comeBack(ctx context.Context) {
	tick := time.NewTicker(inSyncEvery)
	defer tick.Stop()
	copying, next := copying{}, time.Now()
	for n.returning() != "" {
		if now := time.Now(); !now.Before(next) {
			next = now.Add(copyEvery)
			if look, err := n.Inspect(ctx); err == nil && copying.stuck(now, n.ends(&look)) {
				n.log.Warn("this node is not ready: its replicas are not in sync and make no progress",
					"reason", n.returning(),
					"hint", "run odradek cluster health to list the partitions, then read the logs of their leaders")
				copying.since = now
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// ends returns where the logs end that are behind.
func (n *Node) ends(look *Look) map[stream.ID]record.Offset {
	ids, _ := n.behind()
	ends := make(map[stream.ID]record.Offset, len(ids))
	for _, id := range ids {
		ends[id] = record.NoOffset // not here yet
	}
	for i := range look.Partitions {
		p := &look.Partitions[i]
		if _, ok := ends[p.Stream]; ok {
			ends[p.Stream] = p.LogEnd
		}
	}
	return ends
}

// copying is how far the replicas were that are behind, and since when nothing has changed about
// that.
type copying struct {
	ends  map[stream.ID]record.Offset
	since time.Time
}

// stuck takes a look, and reports whether there was nothing new for too long.
func (c *copying) stuck(now time.Time, ends map[stream.ID]record.Offset) bool {
	same := c.ends != nil && len(ends) == len(c.ends)
	for id, end := range ends { // any order: all are compared
		was, ok := c.ends[id]
		same = same && ok && was == end
	}
	if !same {
		c.ends, c.since = ends, now
	}
	return now.Sub(c.since) >= copyPatience
}
