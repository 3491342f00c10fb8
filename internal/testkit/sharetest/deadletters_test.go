package sharetest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/core/share"
)

const (
	deadLetterTopic = "dlq.jobs"
	useLetters      = "errors.deadletterqueue.topic.name=" + deadLetterTopic
	copyRecords     = "errors.deadletterqueue.copy.record.enable=true"
	takeLetters     = "errors.deadletterqueue.group.enable=true"
)

// awaitDeadLetters waits until all records are finished, and returns at least n dead letters.
func (r *fixture) awaitDeadLetters(n int) (all []clientlib.Consumed) {
	r.await("all records are finished", func() bool { return r.detail().Lag == 0 })
	c, err := r.client().NewConsumer(clientlib.ConsumerConfig{})
	r.must(err)
	c.Assign(deadLetterTopic, 0, proto.Earliest())
	ctx, cancel := context.WithTimeout(r.Context(), hangTimeout)
	defer cancel()
	for len(all) < n {
		records, err := c.Poll(ctx)
		r.must(err)
		all = append(all, records...)
	}
	return all
}

func describe(c clientlib.Consumed) string {
	text := fmt.Sprintf("%s=%s", c.Key, c.Value)
	for _, h := range c.Headers {
		text += fmt.Sprintf(" %s=%s", h.Key, h.Value)
	}
	return strings.ReplaceAll(text, "__dlq.errors", "")
}

func TestDeadLettersOnAnotherBroker(t *testing.T) {
	r := newFixture(t, 3)
	r.createTopic(deadLetterTopic, 2, takeLetters)
	r.configure(useLetters, copyRecords, "share.delivery.count.limit=2")
	r.produce(2, 0)
	a := r.member("a")
	r.equal(a.fetch(2), "0-1#1")
	a.ack(0, 0, share.AckReject)
	a.ack(1, 1, share.AckRelease)
	r.equal(a.fetch(2), "1-1#2")
	a.disconnect() // the broker writes the dead letter although no member is left
	letters := r.awaitDeadLetters(2)
	r.equal(describe(letters[0]), "key=value trace=7 .topic=jobs .partition=0 .offset=0 .group=workers "+
		".delivery.count=1 .message=Offset rejected by client.")
	r.equal(describe(letters[len(letters)-1]), "key=value trace=7 .topic=jobs .partition=0 .offset=1 .group=workers "+
		".delivery.count=2 .message=Offset delivery count exceeded the threshold.")
}

func TestDeadLetterTopicIsCreated(t *testing.T) {
	r := newFixture(t, 1, "errors.deadletterqueue.auto.create.topics.enable=true")
	r.configure(useLetters)
	r.produce(1, 0)
	a := r.member("a")
	r.equal(a.fetch(1), "0-0#1")
	a.ack(0, 0, share.AckReject)
	r.equal(describe(r.awaitDeadLetters(1)[0])[:13], "= .topic=jobs")
}

func TestMisconfiguredDeadLetterTopic(t *testing.T) {
	r := newFixture(t, 1)
	r.configure(useLetters, "odradek.share.dlq.required=false")
	r.produce(3, 0)
	a := r.member("a")
	r.equal(a.fetch(3), "0-2#1")
	a.ack(0, 1, share.AckReject)
	r.await("the records are archived", func() bool { return r.detail().StartOffset == 2 })
	d := r.detail()
	r.equal([]any{d.DeadLettersLost, d.DeadLettersBlocked, d.DeadLetterError},
		`[2 false dead-letter topic "dlq.jobs" does not exist: create it with `+takeLetters+"]")

	r.configure("odradek.share.dlq.required=true")
	a.ack(2, 2, share.AckReject)
	d = r.detail()
	r.equal([]any{d.DeadLettersLost, d.DeadLettersBlocked, d.DeadLettersPending}, "[2 true 1]")
	r.createTopic(deadLetterTopic, 1, takeLetters)
	r.equal(strings.Contains(describe(r.awaitDeadLetters(1)[0]), ".offset=2 "), true)
	r.equal(r.detail().DeadLettersBlocked, false)
}

// KAFKA-20771 and KAFKA-20723: the target's max.message.bytes bounds batches and decompression, and
// each record still gets a dead letter. The target is remote, so its leader enforces that limit.
func TestOversizedAndHighlyCompressedDeadLetters(t *testing.T) {
	r := newFixture(t, 3)
	r.createTopic(deadLetterTopic, 2, takeLetters, "max.message.bytes=4096")
	r.configure(useLetters, copyRecords)
	for _, batch := range []struct {
		codec record.CodecID
		sizes []int
	}{{record.CodecNone, []int{3000, 3000, 4000, 10}}, {record.CodecZstd, []int{20, 900_000}},
		{record.CodecGzip, []int{30}}} {
		var b record.Builder
		b.Reset(record.PlainSpec(record.Attributes(batch.codec)))
		for _, size := range batch.sizes {
			b.Append(record.UnixMillis(time.Now().UnixMilli()), nil, make([]byte, size), nil)
		}
		r.produceBuilt(&b, 1)
	}
	a := r.member("a")
	r.equal(a.fetch(7), "0-6#1")
	a.ack(0, 6, share.AckReject)
	sizes := map[string]int{} // by offset, because a retry can duplicate a dead letter
	for _, letter := range r.awaitDeadLetters(7) {
		sizes[string(letter.Headers[2].Value)] = len(letter.Value)
	}
	r.equal(sizes, "map[0:3000 1:3000 2:0 3:10 4:0 5:0 6:30]")
	r.equal(r.stats().LettersUncopied, 3)
}
