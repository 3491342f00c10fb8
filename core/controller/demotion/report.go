package demotion

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/coder"
	"odradek/core/record"
)

// tag is the field that holds a Report in a BrokerHeartbeat request, and a Verdict in its response. Apache Kafka and
// earlier releases ignore it. Readers ignore trailing bytes, so that a later release can add figures.
const tag uint32 = 10_012

func format() *coder.Format { return &coder.Format{Malformed: errors.ErrUnsupported} }

// Report holds the waits that one broker has measured.
type Report struct {
	LateMs   int32 // the longest recent delay of the broker's timers, from a pause or a lack of CPU time
	ReadyMs  int32 // for how long the broker's listeners have been open
	Disks    []Disk
	Links    []Link
	Exposure Exposure
	Metadata record.Offset // of the broker's committed image

	Unsecured int64 // the acknowledged records that its followers lack; valid only during a handover
}

// Disk holds the waits for one log directory.
type Disk struct {
	Waits
	ID       record.UUID
	Path     string
	Metadata bool // the directory holds the metadata log
}

// Link holds the waits for the responses of one broker.
type Link struct {
	Waits
	To record.NodeID
}

const waitsBytes = 20

func (w *Waits) code(c *coder.Coder) {
	for _, ms := range []*int32{&w.OpenMs, &w.RecentMs, &w.MedianMs, &w.SecondMs, &w.SuccessMs} {
		coder.Int32(c, ms)
	}
}

func (r *Report) code(c *coder.Coder) {
	coder.Int32(c, &r.LateMs)
	coder.Int32(c, &r.ReadyMs)
	coder.Array(c, &r.Disks, waitsBytes, func(c *coder.Coder, d *Disk) {
		d.code(c)
		c.UUID(&d.ID)
		c.String(&d.Path)
		c.Bool(&d.Metadata)
	})
	coder.Array(c, &r.Links, waitsBytes, func(c *coder.Coder, l *Link) {
		l.code(c)
		coder.Int32(c, &l.To)
	})
	c.Int8((*int8)(&r.Exposure))
	coder.Int64(c, &r.Metadata)
	for i := range r.Disks {
		coder.Int32(c, &r.Disks[i].BusyMs)
		coder.Int32(c, &r.Disks[i].KiBPerSecond)
	}
	for i := range r.Links {
		coder.Int32(c, &r.Links[i].BusyMs)
	}
	if c.Reading() && c.Unread() == 0 { // a report of release 0.7.0
		return
	}
	for i := range r.Disks {
		c.Bool(&r.Disks[i].CatchesUp)
	}
	coder.Int64(c, &r.Unsecured)
}

// AddTo adds the report to the tagged fields of a heartbeat.
func (r *Report) AddTo(tags *kmsg.Tags) { write(tags, r.code) }

// ReportIn returns the report in a heartbeat, or nil if there is no valid one. The shorter report of release 0.6.0 is
// not valid, so such a broker counts as one of Apache Kafka.
func ReportIn(tags *kmsg.Tags) *Report {
	if r := new(Report); read(tags, r.code) {
		return r
	}
	return nil
}

func write(tags *kmsg.Tags, code func(*coder.Coder)) {
	c := format().Writer(nil)
	code(c)
	tags.Set(tag, c.Written())
}

func read(tags *kmsg.Tags, code func(*coder.Coder)) bool {
	data, ok := api.Tagged(tags, tag)
	if !ok {
		return false
	}
	c := format().Reader(data)
	code(c)
	return c.Err() == nil
}
