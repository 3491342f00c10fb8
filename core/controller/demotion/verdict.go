package demotion

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/coder"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// Verdict is the controller's conclusion from all reports. Every heartbeat response repeats it.
type Verdict struct {
	Demoted *Demotion // nil if no broker is demoted
	// Compare asks the brokers to probe their idle directories, because one directory is suspect.
	Compare  bool
	Overload *Overload // nil unless the controller has stopped demoting for slowness
	// HoldAcks asks the recipient to prepare a handover: it must acknowledge only replicated records.
	HoldAcks bool
	// DropLagging also asks it to remove the followers that still lack such records from its ISRs.
	DropLagging bool
}

// Overload describes waits that a demotion cannot cure. It never changes.
type Overload struct {
	Broker record.NodeID // the broker that is slow at present, or NoNode
	Reason string
}

// Demotion describes a demoted broker, and begins a list of all others. It never changes, and its methods accept nil.
type Demotion struct {
	Broker record.NodeID
	Epoch  int64
	Dirs   []record.UUID // the affected log directories; empty means all
	Reason string

	Stalled bool // otherwise the broker is slow, or has recovered
	Next    *Demotion
}

// All yields each demotion of the list.
func (d *Demotion) All() iter.Seq[*Demotion] {
	return func(yield func(*Demotion) bool) {
		for each := d; each != nil && yield(each); {
			each = each.Next
		}
	}
}

// Find returns the demotion of a broker, or nil.
func (d *Demotion) Find(broker record.NodeID) *Demotion {
	for d != nil && d.Broker != broker {
		d = d.Next
	}
	return d
}

// Of reports whether a broker is demoted, at least in one directory.
func (d *Demotion) Of(broker record.NodeID) bool { return d.Find(broker) != nil }

// OfAll reports whether all replicas of a broker are demoted.
func (d *Demotion) OfAll(broker record.NodeID) bool {
	d = d.Find(broker)
	return d != nil && len(d.Dirs) == 0
}

// Covers reports whether the replicas in a broker's directory are demoted.
func (d *Demotion) Covers(broker record.NodeID, dir record.UUID) bool {
	d = d.Find(broker)
	return d != nil && (len(d.Dirs) == 0 || slices.Contains(d.Dirs, dir))
}

// Same reports whether two lists have the same effect on each replica.
func (d *Demotion) Same(other *Demotion) bool {
	if d == nil || other == nil {
		return d == other
	}
	sameReplicas := d.Broker == other.Broker && d.Epoch == other.Epoch && slices.Equal(d.Dirs, other.Dirs)
	return sameReplicas && d.Stalled == other.Stalled && d.Next.Same(other.Next)
}

// with returns a longer list that begins with a copy of first.
func (d *Demotion) with(first Demotion) *Demotion {
	first.Next = d
	return &first
}

// Spares reports whether an ISR can do without the replica of d.Broker. rest holds its fitter members, which must
// provide min.insync.replicas. A replica that still works is also needed for a second copy, and for a second rack.
func (d *Demotion) Spares(img *image.Image, rest []record.NodeID, minISR int) bool {
	if d.Stalled {
		return len(rest) >= max(1, minISR)
	}
	if len(rest) < max(2, minISR) {
		return false
	}
	rack := func(id record.NodeID) string {
		if b, ok := img.Broker(id); ok && b.Rack != nil {
			return *b.Rack
		}
		return ""
	}
	elsewhere := func(id record.NodeID) bool { return rack(id) != rack(rest[0]) }
	return !elsewhere(d.Broker) || slices.ContainsFunc(rest, elsewhere)
}

// InMaintenance reports whether broker.demoted is set for a broker.
func InMaintenance(img *image.Image, broker record.NodeID) bool {
	value, _ := img.ConfigValue(image.ResourceBroker, strconv.Itoa(int(broker)), config.DemotedKey)
	return strings.EqualFold(strings.TrimSpace(value), "true")
}

func (d *Demotion) code(c *coder.Coder) {
	coder.Int32(c, &d.Broker)
	coder.Int64(c, &d.Epoch)
	c.UUIDs(&d.Dirs)
	c.String(&d.Reason)
}

func (v *Verdict) code(c *coder.Coder) {
	c.Bool(&v.Compare)
	coder.NullStruct(c, &v.Demoted, (*Demotion).code)
	if c.Reading() && c.Unread() == 0 { // the active controller runs release 0.6.0
		return
	}
	c.Bool(&v.HoldAcks)
	c.Bool(&v.DropLagging)
	coder.NullStruct(c, &v.Overload, func(o *Overload, c *coder.Coder) {
		coder.Int32(c, &o.Broker)
		c.String(&o.Reason)
	})
	for d := v.Demoted; d != nil && c.Err() == nil; d = d.Next {
		c.Bool(&d.Stalled)
		coder.NullStruct(c, &d.Next, (*Demotion).code)
	}
}

// AddTo adds the verdict to the tagged fields of a heartbeat response, unless it is empty.
func (v Verdict) AddTo(tags *kmsg.Tags) {
	if v != (Verdict{}) {
		write(tags, v.code)
	}
}

// VerdictIn returns the verdict in a heartbeat response. It is empty if there is no valid one.
func VerdictIn(tags *kmsg.Tags) (v Verdict) {
	if !read(tags, v.code) {
		return Verdict{}
	}
	return v
}
