package coordinator

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/coder"
	"odradek/core/record"
)

// Fence is a fencing token that orders the requests that one coordinator sends to another. It is the position of the
// committed record that caused the request, so it keeps increasing across failovers, and when a group is deleted and
// created again. The receiver uses it to detect late and repeated requests. It is sent in a tagged field, which Apache
// Kafka ignores.
type Fence struct {
	Topic  record.UUID // the ID of the topic that holds the sender's log
	Epoch  record.Epoch
	Offset record.Offset
}

var fenceFormat = coder.Format{Malformed: errors.New("invalid fence")}

// IsZero reports whether there is no fence.
func (f Fence) IsZero() bool { return f == Fence{} }

// Before reports whether f is older than other. Positions in different logs have no order.
func (f Fence) Before(other Fence) bool {
	return !f.IsZero() && f.Topic == other.Topic &&
		(f.Epoch < other.Epoch || f.Epoch == other.Epoch && f.Offset < other.Offset)
}

// Code reads or writes the fence.
func (f *Fence) Code(c *coder.Coder) {
	c.UUID(&f.Topic)
	coder.Int32(c, &f.Epoch)
	coder.Int64(c, &f.Offset)
}

// Attach adds the fence to the tagged fields of a request.
func (f Fence) Attach(tags *kmsg.Tags) {
	c := fenceFormat.Writer(nil)
	f.Code(c)
	tags.Set(api.TagFence, c.Written())
}

// FenceOf returns the fence of a request, or zero if it has no valid one.
func FenceOf(tags *kmsg.Tags) (f Fence) {
	value, ok := api.Tagged(tags, api.TagFence)
	if !ok {
		return Fence{}
	}
	c := fenceFormat.Reader(value)
	if f.Code(c); c.Finish() != nil {
		return Fence{}
	}
	return f
}
