package share

import (
	"errors"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/sim/clock"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/scenario"
)

// producer writes the source topic. It ignores failed records, because the oracles read the log.
type producer struct {
	script
	client        *proto.Producer
	batches, sent int
}

func (q *shareWorkload) startProducer(transactionalID string) {
	p := &producer{}
	p.launch(q, transactionalID+"producer", proto.Config{}, p)
	p.client = p.Client().NewProducer(proto.ProducerConfig{TransactionalID: transactionalID, Compression: q.opt.Codec,
		TransactionTimeout: int64(3 * clock.Second), BatchSize: 800})
	q.activeProducers++
	p.after(0, p.next)
}

func (p *producer) next() {
	switch {
	case p.batches < p.opt.Batches && (p.inFaultPhase() || p.batches == 0):
		if p.client.TransactionalID() != "" {
			p.transact()
			return
		}
		p.sendBatch(p.next)
	case p.client.Buffered() > 0:
		p.after(200*clock.Millisecond, p.next)
	default:
		p.finish()
	}
}

func (p *producer) finish() {
	p.activeProducers--
	p.Kill()
}

// sendBatch sends records to one partition and pauses. In some batches all keys are reused, so that
// compaction can remove them entirely.
func (p *producer) sendBatch(then func()) {
	rng := p.Random()
	partition, keys := int32(rng.IntN(int(p.partitionCount))), scenario.Pick(rng, 2, 20, 1000)
	for range scenario.Between(rng, 1, p.opt.BatchMax) {
		p.sent++
		_, _ = p.client.Send(p.Client(), p.now(), uint64(p.sent), sharecheck.SourceTopic, partition, &proto.Message{
			Key: fmt.Append(nil, rng.IntN(keys)), Value: fmt.Appendf(nil, "%s-%d", p.name, p.sent),
			Timestamp: scenario.WallBase + record.UnixMillis(p.w.Now/clock.Millisecond)})
	}
	p.client.Flush(p.Client(), p.now())
	p.batches++
	p.after(3*p.w.Opt.Safety/clock.Time(2*p.opt.Batches), then)
}

func (p *producer) transact() {
	p.onDone = func(start *proto.Completion) {
		if start.Err != nil {
			p.finish()
			return
		}
		p.sendBatch(func() { p.sendBatch(func() { p.endTransaction(start.ID) }) })
	}
	p.client.Begin(p.Client(), p.now())
}

func (p *producer) endTransaction(id uint64) {
	p.onDone = func(ended *proto.Completion) {
		if ended.Err != nil && !errors.Is(ended.Err, proto.ErrAborted) {
			p.finish()
			return
		}
		p.next()
	}
	scenario.Pick(p.Random(), p.client.Commit, p.client.Abort)(p.Client(), p.now(), id)
}
