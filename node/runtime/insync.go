package runtime

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/internal/base/trouble"
)

const (
	// inSyncInterval is how often a node checks after startup whether its replicas are in sync.
	inSyncInterval = 250 * time.Millisecond
	// progressInterval is how often it checks whether the lagging replicas make progress.
	progressInterval = 5 * time.Second
	// progressTimeout is how long all of them may be stalled before the node logs a warning.
	progressTimeout = time.Minute
)

// catchUpState tracks the period from startup until the node's replicas are back in the ISR. A rolling restart must
// wait for that, because the next node may be needed for min.insync.replicas. Once the period is over, a replica that
// falls behind does not restart it.
type catchUpState struct{ finished atomic.Bool }

// outOfSyncReplicas returns the replicas of this broker that must rejoin the ISR before the node is ready, and a
// description of the problem.
func (n *Node) outOfSyncReplicas() (ids []stream.ID, problem *trouble.Trouble) {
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

// catchUpStatus describes what the node still has to replicate after startup. It returns "" once the replicas have been
// in sync.
func (n *Node) catchUpStatus() string {
	if n.comeback.finished.Load() {
		return ""
	}
	_, problem := n.outOfSyncReplicas()
	if problem == nil {
		n.comeback.finished.Store(true)
		return ""
	}
	return problem.Line()
}

// awaitCatchUp ends the catch-up period when the replicas are in sync, even if nothing polls readiness. It warns if
// they make no progress.
func (n *Node) awaitCatchUp(ctx context.Context) {
	tick := time.NewTicker(inSyncInterval)
	defer tick.Stop()
	progress, next := catchUpProgress{}, time.Now()
	for n.catchUpStatus() != "" {
		if now := time.Now(); !now.Before(next) {
			next = now.Add(progressInterval)
			if state, err := n.Inspect(ctx); err == nil && progress.stuck(now, n.laggingEnds(&state)) {
				n.log.Warn("this node is not ready: its replicas are not in sync and make no progress",
					"reason", n.catchUpStatus(),
					"hint", "run odradek cluster health to list the partitions, then read the logs of their leaders")
				progress.since = now
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// laggingEnds returns the log end offsets of the out-of-sync replicas.
func (n *Node) laggingEnds(state *Look) map[stream.ID]record.Offset {
	ids, _ := n.outOfSyncReplicas()
	ends := make(map[stream.ID]record.Offset, len(ids))
	for _, id := range ids {
		ends[id] = record.NoOffset // The log is not open yet.
	}
	for i := range state.Partitions {
		p := &state.Partitions[i]
		if _, ok := ends[p.Stream]; ok {
			ends[p.Stream] = p.LogEnd
		}
	}
	return ends
}

// catchUpProgress holds the log end offsets of the lagging replicas, and the time of their last change.
type catchUpProgress struct {
	ends  map[stream.ID]record.Offset
	since time.Time
}

// stuck records the current end offsets, and reports whether they have not changed for progressTimeout.
func (c *catchUpProgress) stuck(now time.Time, ends map[stream.ID]record.Offset) bool {
	same := c.ends != nil && len(ends) == len(c.ends)
	for id, end := range ends { // any order: all are compared
		was, ok := c.ends[id]
		same = same && ok && was == end
	}
	if !same {
		c.ends, c.since = ends, now
	}
	return now.Sub(c.since) >= progressTimeout
}
