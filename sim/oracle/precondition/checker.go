// Package precondition checks each metadata record that a controller writes against the rule of its type. The rules
// for Kafka's types come from the KIPs, and those for Odradek's own types from the design records. None of them calls
// the controller's code. Start reading at the table in rules.go.
package precondition

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
	"odradek/sim/oracle"
	"odradek/sim/oracle/imagesum"
)

// Checker observes one process, from its start.
type Checker struct {
	run  oracle.Run
	node oracle.Node

	// The metadata at the end of the log, with the batches that this process has written but not yet committed. It is
	// nil if another leader has changed the log since.
	latest *image.Image
	// The records of the current atomic change, and the metadata before it. Only a transaction has several batches.
	change       []entry
	beforeChange *image.Image
	// The control batches of the log, in order. They change no metadata, so no image is published for them.
	controls []oracle.Batch

	uncleanByDefault bool // the node's own unclean.leader.election.enable
	selectsReplicas  bool // the node has a replica.selector.class
	fromPeer         bool // the current step handles a message of the metadata quorum
	hasher           imagesum.Hasher
	request          kmsg.Request // the request of the current step, or nil
	brokers          brokerHealth
}

// brokerHealth is what the controller knows about brokers besides the metadata.
type brokerHealth struct {
	fitness oracle.Fitness
	causes  oracle.Causes
}

// entry is a record at its place in the log.
type entry struct {
	record        image.Record
	offset        record.Offset
	before, after *image.Image
	aborts        bool // it has discarded an open transaction
}

// New returns the checker for a process that has recovered its metadata log.
func New(run oracle.Run, node oracle.Node) *Checker {
	c := &Checker{run: run, node: node}
	dir := node.Disk.Root(0) + stream.MetadataName + "-0"
	names, _ := node.Disk.Names(dir) // a new node has no log
	for _, path := range oracle.LogFiles(dir, names) {
		data, _ := node.Disk.Peek(path)
		for it := record.Batches(data); it.Next(); {
			if it.Batch.Control() {
				c.controls = append(c.controls, oracle.BatchOf(&it.Batch))
			}
		}
	}
	return c
}

// Observe checks the metadata batches that the process writes in one step.
func (c *Checker) Observe(s *oracle.Step) {
	if c.request = nil; s.Event.Kind == contract.EvRequest {
		c.request = s.Event.Request.Body
	} else if s.Event.Kind == contract.EvBoot {
		c.uncleanByDefault = slices.Contains(s.Event.Boot.Config,
			contract.KeyValue{Key: oracle.UncleanElection, Value: "true"})
		c.selectsReplicas = slices.ContainsFunc(s.Event.Boot.Config,
			func(kv contract.KeyValue) bool { return kv.Key == "replica.selector.class" && kv.Value != "" })
	}
	c.brokers = brokerHealth{s.Fitness, s.Causes}
	c.fromPeer = s.Event.Kind == contract.EvAnswered || s.Event.Kind == contract.EvRequest &&
		slices.Contains([]api.Key{api.Fetch, api.Vote, api.BeginQuorumEpoch, api.EndQuorumEpoch}, s.Event.Request.Key)
	for i := range s.Effects.Disk {
		switch op := &s.Effects.Disk[i]; {
		case op.Stream != stream.Metadata:
		case op.Kind == contract.DiskTruncate:
			c.latest = nil
			c.controls = slices.DeleteFunc(c.controls, func(b oracle.Batch) bool { return op.All || b.Next > op.To })
		case op.Kind != contract.DiskAppend:
		case op.Batch.Control():
			c.controls = append(c.controls, oracle.BatchOf(&op.Batch))
		case !s.Core.Quorum().Leads || op.Batch.LeaderEpoch != s.Core.Quorum().Epoch:
			c.latest = nil
		default:
			if err := c.append(&op.Batch, s.Image, s.Effects.Publish); errors.As(err, new(unsafeError)) {
				c.run.Broken("eligibility", c.node.Name+": "+err.Error())
			} else if err != nil {
				c.run.Broken("precondition", c.node.Name+": "+err.Error())
			}
		}
	}
}

// append checks a batch. published holds the latest metadata images of the process, which may be nil.
func (c *Checker) append(b *record.Batch, published ...*image.Image) error {
	var records []image.Record
	for it := b.Records(nil, nil); it.Next(); {
		r, _, err := image.ParseRecord(it.Record.Value)
		if err != nil {
			return fmt.Errorf("the controller wrote a batch at offset %d that cannot be parsed: %w", b.BaseOffset, err)
		}
		records = append(records, r)
	}
	if len(records) == 0 {
		return fmt.Errorf("the controller wrote a batch without readable records at offset %d", b.BaseOffset)
	}
	if !c.precedes(c.latest, b.BaseOffset) {
		c.latest, c.change = nil, nil
		for _, img := range published {
			if c.precedes(img, b.BaseOffset) {
				c.latest, c.change = img, nil
			} else if img != nil && records[0].Type() == image.TypeAbortTransaction {
				// An image ends before an open transaction, which a new controller inherits and aborts.
				c.latest, c.beforeChange, c.change = img, img, []entry{{record: &image.BeginTransactionRecord{}}}
			}
		}
	}
	if c.latest == nil {
		return fmt.Errorf("the controller wrote a batch at offset %d before it had applied the earlier ones",
			b.BaseOffset)
	}
	return c.check(records, b.BaseOffset)
}

// precedes reports whether an image has all metadata below an offset.
func (c *Checker) precedes(img *image.Image, offset record.Offset) bool {
	if img == nil {
		return false
	}
	next := img.Offset() + 1
	for _, b := range c.controls { // a corrupt batch below the snapshot can have any base offset
		if next < offset && b.Base <= next && next < b.Next {
			next = b.Next
		}
	}
	return next == offset
}

// check adds the records of a batch to the current change, and checks the change once it is complete.
func (c *Checker) check(records []image.Record, base record.Offset) (err error) {
	if len(c.change) == 0 {
		c.beforeChange = c.latest
	}
	for i, r := range records {
		e := entry{record: r, offset: base + record.Offset(i), before: c.latest}
		if r.Type() == image.TypeAbortTransaction && c.inTransaction() {
			c.change, c.latest, e.aborts = nil, c.beforeChange, true
		}
		if c.latest, err = c.latest.Replay(records[i:i+1], image.At{Offset: e.offset}); err != nil {
			return fmt.Errorf("the record at offset %d is not allowed: %w", e.offset, err)
		}
		if e.after = c.latest; e.after.NextProducerID() < e.before.NextProducerID() && !e.aborts {
			return fmt.Errorf("the record at offset %d breaks the rule that no producer ID is used twice", e.offset)
		}
		c.change = append(c.change, e)
	}
	if c.inTransaction() {
		return nil
	}
	change := c.change
	c.change = nil
	for i, e := range change {
		d := &decision{entry: e, start: c.beforeChange, end: c.latest, change: change,
			first: i == 0, last: i == len(change)-1, request: c.request, uncleanByDefault: c.uncleanByDefault,
			selectsReplicas: c.selectsReplicas, brokerHealth: c.brokers, isOutdated: c.node.IsOutdated}
		if rules[e.record.Type()](d); d.broken != "" {
			err := fmt.Errorf("the %s record at offset %d breaks the rule that %s: %+v", e.record.Type(), e.offset,
				d.broken, e.record)
			if d.unsafe {
				return unsafeError{err}
			}
			return err
		}
	}
	if c.mustChange(change[0]) && c.hasher.Sum(c.beforeChange) == c.hasher.Sum(c.latest) {
		return fmt.Errorf("the records from offset %d on break the rule that they change the metadata",
			change[0].offset)
	}
	return nil
}

// mustChange reports whether the change that starts with an entry could be redundant, and must not be. The log would
// otherwise grow in an idle cluster.
func (c *Checker) mustChange(first entry) bool {
	switch first.record.(type) {
	case *image.PartitionChangeRecord: // it raises the partition epoch
		return false
	case *image.AbortTransactionRecord, *image.UserScramCredentialRecord: // Kafka stores a repeated credential too
		return false
	}
	// A commit proves that the controller still leads. AlterTier can ask for that, and a peer can cast doubt on it.
	alter, ok := c.request.(*tiermsg.AlterTierRequest)
	return !(ok && alter.Verify) && !c.fromPeer
}

func (c *Checker) inTransaction() bool {
	return len(c.change) > 0 && c.change[0].record.Type() == image.TypeBeginTransaction &&
		c.change[len(c.change)-1].record.Type() != image.TypeEndTransaction
}
