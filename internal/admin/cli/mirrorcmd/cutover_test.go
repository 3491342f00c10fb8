package mirrorcmd_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/need"
)

func (c *cluster) endOffset(topic string) int64 {
	c.t.Helper()
	ends, err := c.client.Admin().Offsets(c.t.Context(), clientlib.OffsetLatest, false,
		clientlib.TopicPartition{Topic: topic})
	c.check(err)
	return ends[0].Offset
}

// A cutover adds offsets only where consumers already receive markers.
func TestCutoverAppendsOnlyAfterTransactions(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"promote", "failover"} {
		a, b := start(t, "a", 1), start(t, "b", 1)
		added := map[string]int64{"empty": 0, "expired": 0, "plain": 0, "idempotent": 0, "committed": 1, "open": 0}
		a.run("topic create empty expired plain idempotent committed open")
		a.produce("plain", 0, "x")
		a.produce("expired", 0, "x")
		a.run("topic delete-records expired:0 --before 1 -y")
		a.produceAs("idempotent", 0, 77, "copied")
		a.produceAs("idempotent", 0, 78, "copied")
		a.begin("committed").send("committed", "x").commit()
		a.awaitValues("committed", "x")
		b.mirror(a, "--topic *")
		if b.sync(); command == "promote" {
			b.promote(a)
		} else {
			a.begin("open").send("open", "x")
			b.awaitEnd("open", 1)
			b.run("mirror failover m -y")
			added["open"] = 2
		}
		b.run("mirror delete m")
		equal(t, "produce", b.produceAs("idempotent", 0, 77, "new"), errcode.None)
		b.stop(1)
		b.restart(1)
		equal(t, "retry", b.produceAs("idempotent", 0, 77, "duplicate"), errcode.None)
		equal(t, "produce", b.produceAs("idempotent", 0, 78, "later"), errcode.None)
		equal(t, "values", b.values("idempotent"), "copied copied new later")
		added["idempotent"] += 2
		for topic, want := range added {
			equal(t, fmt.Sprint(command, " of ", topic), b.endOffset(topic)-a.endOffset(topic), want)
		}
	}
}

func (c *cluster) newProducerID() record.ProducerID {
	resp, err := c.client.Do(c.t.Context(), clientlib.Operation{Request: kmsg.NewPtrInitProducerIDRequest(),
		Target: proto.Broker(1), Refused: func(r kmsg.Response) errcode.Code {
			return errcode.Code(r.(*kmsg.InitProducerIDResponse).ErrorCode)
		}})
	c.check(err)
	return record.ProducerID(resp.(*kmsg.InitProducerIDResponse).ProducerID)
}

// Without the feature, a broker knows as little about the copied batches as an earlier release does.
func TestProducersStaySeparateWithoutTheFeature(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	early := b.newProducerID()
	a.run("topic create t")
	a.produceAs("t", 0, a.newProducerID(), "copied")
	b.mirror(a, "--topic t")
	b.sync()
	b.promote(a)
	b.run("mirror delete m")
	b.run("cluster features downgrade odradek.mirror.version=0")
	equal(t, "produce", b.produceAs("t", 0, early, "new"), errcode.None)
	equal(t, "values", b.values("t"), "copied new")
	equal(t, "the end offset", b.endOffset("t"), 2)
}

// bootstrapFile returns a bootstrap.checkpoint, which holds the first metadata records of a cluster.
func (c *cluster) bootstrapFile(records ...image.Record) (file []byte) {
	next := record.Offset(0)
	add := func(attributes record.Attributes, key, value []byte, err error) {
		c.check(err)
		var builder record.Builder
		spec := record.PlainSpec(attributes)
		spec.BaseOffset, spec.LeaderEpoch = next, 0
		builder.Reset(spec)
		builder.Append(0, key, value, nil)
		batch, err := builder.Build(nil)
		c.check(err)
		next, file = batch.NextOffset(), append(file, batch.Data...)
	}
	addControl := func(control image.Control) {
		value, err := image.AppendControl(nil, control)
		add(record.AttrControl, record.AppendControlKey(nil, control.ControlType()), value, err)
	}
	addControl(&image.SnapshotHeader{})
	for _, r := range records {
		value, err := image.AppendRecord(nil, r, image.VersionFor(r, controller.MetadataVersion))
		add(0, nil, value, err)
	}
	addControl(&image.SnapshotFooter{})
	return file
}

// A cluster that has assigned producer IDs from 0, as Kafka does, marks exactly the partitions that have one of
// them, even if that producer has been idle for long.
func TestOnlyASharedProducerIDNeedsAMarker(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1, "producer.id.expiration.ms=50",
		"producer.id.expiration.check.interval.ms=20")
	b.stop(1)
	const early = 7
	firstRecords := b.bootstrapFile(
		&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: controller.MetadataVersion},
		&image.ProducerIDsRecord{BrokerID: 1, NextProducerID: 1000})
	dir := b.nodes.Node(1).Dir()
	identity, err := os.ReadFile(filepath.Join(dir, "meta.properties"))
	b.check(errors.Join(err, os.RemoveAll(dir), os.Mkdir(dir, 0o700)))
	b.write(filepath.Join(dir, "meta.properties"), string(identity))
	b.write(filepath.Join(dir, contract.BootstrapName), string(firstRecords))
	b.restart(1)
	a.run("topic create shared separate")
	a.produceAs("shared", 0, early, "copied")
	const unassigned = 5000 // the cluster remembers only the bit length of its IDs
	a.produceAs("shared", 0, unassigned, "copied")
	a.produceAs("separate", 0, unassigned, "copied")
	b.mirror(a, "--topic *")
	b.sync()
	need.Eventually(t, "idle producers expire", func() bool {
		resp, err := b.client.Do(t.Context(), clientlib.Operation{Target: proto.Broker(1),
			Request: &kmsg.DescribeProducersRequest{
				Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "shared", Partitions: []int32{0}}}}})
		return err == nil && len(resp.(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0].ActiveProducers) < 2
	})
	b.awaitReported("may have assigned their producer IDs: shared;")
	b.promote(a)
	equal(t, "the end of shared", b.endOffset("shared"), 3)
	equal(t, "the end of separate", b.endOffset("separate"), 1)
}
