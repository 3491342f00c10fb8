package schemas

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/measure"
	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/clientlib/schema"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

const (
	roundRecords = 30_000
	inFlight     = 5
	validateIDs  = "confluent.value.schema.validation=true"
)

// variant is a topic configuration to measure. Its cost is compared with that of the first variant.
type variant struct {
	name    string
	broker  broker
	configs []string
	every   int // the variant runs in every nth round

	topic                 string
	batch                 []byte
	cpu, elapsed          time.Duration // CPU and elapsed time of the latest round
	nanos, cpuRatio, rate []float64
}

// measureValidation alternates between the topics in short rounds, so that other load on the machine
// affects all of them. The topics have no fsync, replication or compression, which would hide the cost.
func measureValidation(ctx context.Context, p *Plan, batchRecords int, out io.Writer) error {
	b, err := startBroker(ctx, p.Binary, p.Dir)
	if err != nil {
		return err
	}
	defer b.close()
	variants := []*variant{{name: "no validation", broker: b, every: 1},
		{name: "ID validation", broker: b, every: 1, configs: []string{validateIDs}},
		{name: "payload validation", broker: b, every: 20,
			configs: []string{validateIDs, "schema.validation.payload=true"}}}
	if err := b.storeSchemas(ctx, len(variants)); err != nil {
		return err
	}
	fmt.Fprintf(out, "%d records of 100 bytes per batch (medians, with 95%% intervals):\n", batchRecords)
	if err := compare(ctx, variants, p.Rounds, batchRecords, out); err != nil || p.Baseline == "" {
		return err
	}
	// Start two new brokers, so that both binaries have the same history and get the same load.
	variants = []*variant{{name: "baseline binary", every: 1}, {name: "this binary", every: 1}}
	for i, binary := range []string{p.Baseline, p.Binary} {
		if variants[i].broker, err = startBroker(ctx, binary, p.Dir); err != nil {
			return err
		}
		defer variants[i].broker.close()
	}
	return compare(ctx, variants, p.Rounds, batchRecords, out)
}

func compare(ctx context.Context, variants []*variant, rounds, batchRecords int, out io.Writer) (err error) {
	for i, v := range variants {
		if err := v.prepare(ctx, i+1, batchRecords); err != nil {
			return err
		}
	}
	batches := max(roundRecords/batchRecords, 1)
	for round := range rounds {
		var measured []*variant
		for _, i := range rand.Perm(len(variants)) {
			if v := variants[i]; round%v.every == 0 {
				if v.cpu, v.elapsed, err = v.broker.cost(func() error { return v.produce(ctx, batches) }); err != nil {
					return err
				}
				measured = append(measured, v)
			}
		}
		for _, v := range measured {
			v.nanos = append(v.nanos, float64(v.cpu)/float64(batches*batchRecords))
			v.cpuRatio = append(v.cpuRatio, float64(v.cpu)/float64(variants[0].cpu))
			v.rate = append(v.rate, float64(variants[0].elapsed)/float64(v.elapsed))
		}
	}
	for i, v := range variants {
		fmt.Fprintf(out, "  %-18s %5.0f ns of broker CPU per record", v.name, measure.Bootstrap(v.nanos).Median)
		if cpu, rate := measure.Bootstrap(v.cpuRatio), measure.Bootstrap(v.rate); i > 0 {
			fmt.Fprintf(out, "; CPU x%.3f (%.3f to %.3f), throughput x%.3f (%.3f to %.3f)", cpu.Median, cpu.Low,
				cpu.High, rate.Median, rate.Low, rate.High)
		}
		fmt.Fprintln(out)
	}
	return nil
}

// prepare creates the topic for a schema ID, and checks that the broker validates records if and only if the variant
// enables validation.
func (v *variant) prepare(ctx context.Context, id, batchRecords int) error {
	v.topic = fmt.Sprint("t", id)
	if err := v.broker.createTopic(ctx, v.topic, append(v.configs, "flush.messages=1000000000000")...); err != nil {
		return err
	}
	v.batch = batchOf(0, 1)
	if err := v.produce(ctx, 1); (clientlib.Code(err) == errcode.InvalidRecord) != (len(v.configs) > 0) {
		return fmt.Errorf("%s: unexpected result for an unknown schema: %v", v.name, err)
	}
	v.batch = batchOf(id, batchRecords)
	return v.produce(ctx, inFlight)
}

func batchOf(id, records int) []byte {
	strings8And9 := strings.Repeat("\x10abcdefgh\x12abcdefghi", schemaFields/2) // 95 bytes of Avro
	value := append(schema.AppendPrefix(nil, schema.Avro, id, nil), strings8And9...)
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	for range records {
		b.Append(record.UnixMillis(time.Now().UnixMilli()), nil, value, nil)
	}
	batch, _ := b.Build(nil) // only compression can fail
	return batch.Data
}

// produce resends one encoded batch, so that the client is not the bottleneck.
func (v *variant) produce(ctx context.Context, batches int) error {
	code := func(resp kmsg.Response) errcode.Code { return errcode.Code(proto.AppendResult(resp).ErrorCode) }
	return inParallel(inFlight, batches, func(int) error {
		resp, err := v.broker.client.Do(ctx, clientlib.Operation{Target: proto.Leader(v.topic, 0), Refused: code,
			MaxVersion: api.ProduceBefore, Request: &kmsg.ProduceRequest{Acks: 1, TimeoutMillis: 30_000,
				Topics: []kmsg.ProduceRequestTopic{{Topic: v.topic,
					Partitions: []kmsg.ProduceRequestTopicPartition{{Records: v.batch}}}}}})
		if err == nil && code(resp) != errcode.None {
			return &proto.Error{Op: "Produce", Topic: v.topic, Code: code(resp)}
		}
		return err
	})
}
