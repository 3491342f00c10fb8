package sharecheck

import (
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/sim/mark"
)

func (c *Checker) checkArchiving(p *partition, h *history, offset int64) {
	if h.archiving = true; !p.group.DeadLetters || !h.failed(p.group) {
		c.fail("H6", p, "offset %d is stored as archiving after %d deliveries, but needs no dead letter", offset,
			h.deliveries)
	}
}

// onDeadLetter checks a committed record of the dead-letter topic.
func (c *Checker) onDeadLetter(target int32, r *record.Record) {
	headers := map[string]string{}
	for _, h := range r.Headers {
		headers[strings.TrimPrefix(string(h.Key), "__dlq.errors.")] = string(h.Value)
	}
	number := func(name string) int64 {
		n, err := strconv.ParseInt(headers[name], 10, 64)
		if err != nil {
			c.run.Broken("H6", "a dead letter has an invalid header "+name+": "+err.Error())
		}
		return n
	}
	p, offset, count := c.partition(headers["group"], int32(number("partition"))), number("offset"),
		number("delivery.count")
	expected := false
	for _, g := range p.generations {
		if h := g.history(offset); h.archiving && count >= 1 && count <= int64(h.deliveries) {
			expected, h.deadLetter = true, true
		}
	}
	// Every deleted offset gets a dead letter without a key or value, because the leader cannot tell what it held.
	if !c.reachIf(expected, mark.ShareDeadLetter) ||
		p.source.records[offset].control && offset >= p.source.deletedBelow {
		c.fail("H6", p, "offset %d has a dead letter with count %d, but was not rejected or exhausted", offset, count)
		return
	}
	var want sourceRecord
	if p.group.CopyRecords && !p.source.records[offset].control && (r.Value != nil || !p.source.removed(offset)) {
		want = p.source.records[offset]
	}
	if string(r.Key) != want.key || string(r.Value) != want.value || headers["topic"] != SourceTopic ||
		target != p.source.index%c.rules.DeadLetterPartitions {
		c.fail("H6", p, "the dead letter of offset %d in partition %d has key %q, value %q and headers %v; expected "+
			"key %q and value %q", offset, target, r.Key, r.Value, headers, want.key, want.value)
	}
}
