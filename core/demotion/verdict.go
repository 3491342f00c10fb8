package demotion

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coder"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// Verdict is the controller's conclusion from all reports. Every heartbeat response repeats it.
type Verdict struct {
	Demoted *Demotion // nil if no broker is demoted
	// Compare asks the brokers to probe their idle directories, because one directory is suspect.
	Compare bool
}

// Demotion describes the demoted broker. It never changes, and its methods accept nil.
type Demotion struct {
	Broker record.NodeID
	Epoch  int64
	Dirs   []record.UUID // the affected log directories; empty means all
	Reason string
}

// Of reports whether a broker is demoted, at least in one directory.
func (d *Demotion) Of(broker record.NodeID) bool { return d != nil && d.Broker == broker }

// OfAll reports whether all replicas of a broker are demoted.
func (d *Demotion) OfAll(broker record.NodeID) bool { return d.Of(broker) && len(d.Dirs) == 0 }

// Covers reports whether the replicas in a broker's directory are demoted.
func (d *Demotion) Covers(broker record.NodeID, dir record.UUID) bool {
	return d.OfAll(broker) || d.Of(broker) && slices.Contains(d.Dirs, dir)
}

// Same reports whether two demotions cover the same replicas.
func (d *Demotion) Same(other *Demotion) bool {
	if d == nil || other == nil {
		return d == other
	}
	return d.Broker == other.Broker && d.Epoch == other.Epoch && slices.Equal(d.Dirs, other.Dirs)
}

// Spares reports whether an ISR can do without the demoted replica. rest holds its other members that have disk space.
// They must provide two copies, min.insync.replicas, and two racks unless the demoted broker is in their only one.
func (d *Demotion) Spares(img *image.Image, rest []record.NodeID, minISR int) bool {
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

func (v *Verdict) code(c *coder.Coder) {
	c.Bool(&v.Compare)
	coder.NullStruct(c, &v.Demoted, func(d *Demotion, c *coder.Coder) {
		coder.Int32(c, &d.Broker)
		coder.Int64(c, &d.Epoch)
		c.UUIDs(&d.Dirs)
		c.String(&d.Reason)
	})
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
