package clientlib

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// deadlineMargin is how much earlier than the context's deadline a request times out, so that the state machine can
// report what it was waiting for.
const deadlineMargin = 5 * time.Millisecond

// askCoordinator is DoFrom for the coordinator of a group. If ctx ends, the error wraps ctx.Err() and names the broker
// that did not respond.
func (c *Client) askCoordinator(ctx context.Context, group string, o Operation) (kmsg.Response, string, error) {
	o.Target = proto.Coordinator(proto.GroupCoordinator, group)
	short, cancel := ctx, func() {}
	end, bounded := ctx.Deadline()
	if bounded {
		short, cancel = context.WithDeadlineCause(ctx, end.Add(-deadlineMargin), errOurTime)
	}
	defer cancel()
	resp, broker, err := c.DoFrom(short, o)
	ended := ctx.Err()
	if ended == nil && bounded && time.Until(end) <= deadlineMargin {
		ended = context.DeadlineExceeded
	}
	if err == nil || ended == nil {
		return resp, broker, err
	}
	e := &proto.Error{Op: kmsg.NameForKey(o.Request.Key()) + " " + group, Partition: -1, Cause: ended}
	var why *proto.Error
	if errors.As(err, &why) {
		*e = *why
		if e.Cause = ended; why.Cause != nil {
			e.Cause = fmt.Errorf("%w: %w", ended, why.Cause)
		}
	}
	if e.Broker == "" && e.Code == errcode.None {
		c.mu.Lock()
		e.Broker = c.machine.CoordinatorAddress(proto.GroupCoordinator, group)
		c.mu.Unlock()
	}
	return nil, broker, e
}
