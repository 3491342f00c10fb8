package cluster

import (
	"fmt"

	"odradek/core/record"
	"odradek/sim/oracle"
)

// ledger is what disks have done to the partitions of clients, and what oracles know of each.
type ledger struct {
	w         *World
	topics    [][]partLedger
	batchMost record.Offset // records of the largest batch that was sent
}

// partLedger is one partition.
type partLedger struct {
	oracle.Partition
	harms    []Harm // of several nodes: where damage lies
	HurtBy   *Node  // on whose disk
	WasHurt  bool   // some was mended: bytes of it may still be on their way to readers
	MendedAt Time   // last

	Unserved []oracle.Span // offsets that a corrupt leader could not serve, and whose corruption is gone

	retries map[string]retryState // by client ID; empty unless the partition is corrupt
}

func (l *ledger) Init(w *World) {
	l.w = w
	for _, t := range w.Opt.Topics {
		l.topics = append(l.topics, make([]partLedger, t.Partitions))
	}
}

func (l *ledger) Part(topic int, partition int32) *partLedger { return &l.topics[topic][partition] }

// JudgeRecords has an oracle judge what clients give, are told, and read.
func (w *World) JudgeRecords() {
	var clients []oracle.Client
	for i := range w.Opt.Clients {
		o := &w.Opt.Clients[i]
		clients = append(clients, oracle.Client{Name: fmt.Sprintf("c%d", i), Topic: o.Topic, Acks: o.Acks,
			Idempotent: o.Idempotent, InFlight: o.InFlight})
	}
	w.Records = oracle.NewRecords(findings{w}, w.Opt.Rules(), clients, len(w.Opt.Nodes), findings{w})
}
