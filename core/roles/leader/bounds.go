package leader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/stream"
)

// boundsRetryMs is how long a leader waits for the metadata to show a proposal, before it sends the proposal again.
const boundsRetryMs = 500

// boundsRequests tracks the proposals of deletion bounds. One request is in flight at a time. Only the metadata shows
// whether a proposal was accepted, so the content of the response does not matter.
type boundsRequests struct {
	inFlight []stream.ID
	sent     []stream.ID // they wait for TimerBounds
}

// MayProposeBounds reports whether ProposeBounds has work.
func (l *Leader) MayProposeBounds() bool {
	return l.replica.HasProposals() && l.bounds.inFlight == nil && l.Stop == env.Serving
}

// ProposeBounds sends the queued proposals to the controller. In a cluster with Apache Kafka or an earlier release, it
// applies them at once instead.
func (l *Leader) ProposeBounds() {
	if !l.MayProposeBounds() {
		return
	}
	list := l.replica.TakeProposals(l.Config.Limits.Of(image.MaxBoundsPerRecord))
	if !l.Committed.CommitsBounds() {
		for _, p := range list {
			if l.replica.AdvanceStart(l.replica.Replicas[p.ID], p.Start) {
				l.LogStartMoved(p.ID)
			}
			l.replica.ProposeAgain(p.ID) // which ends the proposal
		}
		return
	}
	if len(list) == 0 {
		return
	}
	for _, p := range list {
		l.bounds.inFlight = append(l.bounds.inFlight, p.ID)
	}
	req := kmsg.NewPtrAlterPartitionRequest()
	req.Version, req.BrokerID, req.BrokerEpoch = 3, int32(l.Self), l.BrokerEpoch()
	image.ProposeBounds(req, list)
	if !l.lifecycle.AskController(req, env.Continuation{Kind: env.CallBounds}) {
		l.OnBoundsAnswered()
	}
}

// OnBoundsAnswered is called when a request has ended, with or without success.
func (l *Leader) OnBoundsAnswered() {
	b := &l.bounds
	if len(b.sent) == 0 {
		l.After(env.Key(env.TimerBounds, 0), boundsRetryMs)
	}
	b.sent, b.inFlight = append(b.sent, b.inFlight...), nil
}

// BoundsDue repeats the proposals that the metadata still lacks.
func (l *Leader) BoundsDue() {
	l.replica.ProposeAgain(l.bounds.sent...)
	l.bounds.sent = nil
}

// LogStartMoved is called when the log start offset of a partition that this broker leads has advanced.
func (l *Leader) LogStartMoved(id stream.ID) {
	for _, w := range l.replica.Followers.All(id, nil) {
		l.wake(w)
	}
	l.RemoteReadable(id)
	l.TryCompleteDeletes()
}
