package main

import (
	"bufio"
	"context"
	"encoding/hex"
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// read prints everything that a cluster holds, each line beginning with its kind. Nothing in it changes by a restart.
func read(ctx context.Context, c *clientlib.Client, to io.Writer) error {
	out := bufio.NewWriter(to)
	a := c.Admin()
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "cluster %s\n", cluster.ID)
	if err := features(ctx, c, out); err != nil {
		return err
	}
	resources := []clientlib.Resource{clientlib.EveryBroker()}
	for _, b := range cluster.Brokers {
		fmt.Fprintf(out, "broker %d\n", b.ID)
		resources = append(resources, clientlib.BrokerResource(b.ID))
	}
	all, err := a.Topics(ctx)
	if err != nil {
		return err
	}
	var parts []clientlib.TopicPartition
	for i := range all {
		t := &all[i]
		fmt.Fprintf(out, "topic %s id=%x\n", t.Name, t.ID)
		resources = append(resources, clientlib.TopicResource(t.Name))
		for _, p := range t.Partitions {
			slices.Sort(p.Replicas)
			fmt.Fprintf(out, "partition %s %d replicas=%v\n", t.Name, p.Partition, p.Replicas)
			parts = append(parts, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition})
			if err := epochs(ctx, c, out, t.Name, &p); err != nil {
				return err
			}
		}
	}
	for _, r := range resources {
		if err := configs(ctx, a, out, r); err != nil {
			return err
		}
	}
	ends, err := offsets(ctx, a, out, parts)
	if err != nil {
		return err
	}
	if err := producers(ctx, a, out, parts); err != nil {
		return err
	}
	if err := records(ctx, c, out, ends); err != nil {
		return err
	}
	return out.Flush()
}

func features(ctx context.Context, c *clientlib.Client, out io.Writer) error {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "witness", "1"
	resp, err := c.Do(ctx, clientlib.Operation{Request: req, Target: proto.Any()})
	if err != nil {
		return err
	}
	for _, f := range resp.(*kmsg.ApiVersionsResponse).FinalizedFeatures {
		fmt.Fprintf(out, "feature %s %d\n", f.Name, f.MaxVersionLevel)
	}
	return nil
}

// epochs prints where each leader epoch ended.
func epochs(ctx context.Context, c *clientlib.Client, out io.Writer, topic string, p *clientlib.Partition) error {
	for epoch := range p.LeaderEpoch + 1 {
		req := kmsg.NewPtrOffsetForLeaderEpochRequest()
		req.ReplicaID = -1
		part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		part.Partition, part.CurrentLeaderEpoch, part.LeaderEpoch = p.Partition, -1, epoch
		req.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{part}}}
		resp, err := c.Do(ctx, clientlib.Operation{Request: req, Target: proto.Leader(topic, p.Partition)})
		if err != nil {
			return err
		}
		told := resp.(*kmsg.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
		if told.ErrorCode != 0 {
			return fmt.Errorf("%s %d: epoch %d: error %d", topic, p.Partition, epoch, told.ErrorCode)
		}
		fmt.Fprintf(out, "epoch %s %d: %d ends at %d\n", topic, p.Partition, epoch, told.EndOffset)
	}
	return nil
}

func configs(ctx context.Context, a *clientlib.Admin, out io.Writer, of clientlib.Resource) error {
	entries, err := a.Configs(ctx, of)
	if err != nil {
		return err
	}
	kind := "topic"
	if of.Broker {
		kind = "broker"
	}
	for _, e := range entries {
		value := "null"
		if e.Value != nil {
			value = strconv.Quote(*e.Value)
		}
		fmt.Fprintf(out, "config %s %s %s=%s %s\n", kind, of.Name, e.Name, value, e.Source)
	}
	return nil
}

// offsets prints what can be asked for of each log, and returns the ends.
func offsets(ctx context.Context, a *clientlib.Admin, out io.Writer, parts []clientlib.TopicPartition) (ends []clientlib.ListedOffset, err error) {
	for _, of := range []struct {
		name string
		spec clientlib.OffsetSpec
	}{{"start", clientlib.OffsetEarliest}, {"largest-time", clientlib.OffsetMaxTime}, {"at-1", 1}, {"end", clientlib.OffsetLatest}} {
		if ends, err = a.Offsets(ctx, of.spec, false, parts...); err != nil {
			return nil, err
		}
		for _, o := range ends {
			fmt.Fprintf(out, "offset %s %d: %s %d at %d\n", o.Topic, o.Partition, of.name, o.Offset, o.Timestamp)
		}
	}
	return ends, nil
}

func producers(ctx context.Context, a *clientlib.Admin, out io.Writer, parts []clientlib.TopicPartition) error {
	known, err := a.Producers(ctx, parts...)
	if err != nil {
		return err
	}
	for _, p := range known {
		fmt.Fprintf(out, "producer %s %d: id %d epoch %d sequence %d at %d transaction %d\n", p.Topic, p.Partition, p.ID, p.Epoch, p.LastSequence, p.LastTimestamp, p.TxnStart)
	}
	return nil
}

// records prints every record of every partition.
func records(ctx context.Context, c *clientlib.Client, out io.Writer, ends []clientlib.ListedOffset) error {
	k, err := c.NewConsumer(clientlib.ConsumerConfig{})
	if err != nil {
		return err
	}
	left := map[clientlib.TopicPartition]int64{}
	for _, e := range ends {
		if e.Offset > 0 {
			left[e.TopicPartition] = e.Offset
			k.Assign(e.Topic, e.Partition, proto.Earliest())
		}
	}
	for len(left) > 0 {
		f, err := k.PollPartition(ctx)
		if err != nil {
			return fmt.Errorf("%d partitions were not read to the end: %w", len(left), err)
		}
		for i := range f.Records {
			printRecord(out, &f.Records[i])
		}
		tp := clientlib.TopicPartition{Topic: f.Topic, Partition: f.Partition}
		if position, _, _ := k.Position(tp.Topic, tp.Partition); position >= left[tp] {
			delete(left, tp)
			k.Unassign(tp.Topic, tp.Partition)
		}
	}
	return nil
}

func printRecord(out io.Writer, r *clientlib.Consumed) {
	fmt.Fprintf(out, "record %s %d %d epoch=%d time=%d attributes=%d producer=%d/%d key=%s value=%s", r.Topic, r.Partition, r.Offset, r.LeaderEpoch, r.Timestamp.UnixMilli(),
		r.Attributes, r.ProducerID, r.ProducerEpoch, brief(r.Key), brief(r.Value))
	for _, h := range r.Headers {
		fmt.Fprintf(out, " %s:%s", h.Key, brief(h.Value))
	}
	fmt.Fprintln(out)
}

// brief tells bytes apart in few characters: null, empty, and the rest by length and hash.
func brief(b []byte) string {
	if b == nil {
		return "null"
	}
	if len(b) <= 8 {
		return "0x" + hex.EncodeToString(b)
	}
	h := fnv.New64a()
	_, _ = h.Write(b)
	return fmt.Sprintf("%d:%x", len(b), h.Sum64())
}
