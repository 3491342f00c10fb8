package cluster

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/sim/oracle"
)

// ledger tracks what faults have done to each partition, and what the oracles know about it.
type ledger struct {
	w         *World
	topics    [][]partLedger // the partitions of the clients' topics
	all       []*partLedger  // those, followed by the other partitions that a fault has targeted
	batchMost record.Offset  // records of the largest batch that was sent
}

// partLedger is one partition.
type partLedger struct {
	oracle.Partition
	topic     string
	partition int32
	ofClient  bool

	Altered   []oracle.Batch // the headers that faults have changed, as they are now
	destroyed []record.Batch // the batches that a single node has lost, as they were before

	harms       []Harm // in a cluster, the damage that is still on a disk
	HurtBy      *Node  // one of the nodes that have such damage, or nil
	severalHurt bool   // several replicas have been corrupt at once
	// lostSinceIntact has the offsets that faults have hit on each node since all replicas were last intact.
	lostSinceIntact map[record.NodeID]oracle.Corruption
	TxnIndexHitOn   []*Node // the nodes on which a fault has damaged a transaction index
	WasHurt         bool    // some was mended: bytes of it may still be on their way to readers
	MendedAt        Time    // last

	Unserved []oracle.Span // offsets that a corrupt leader could not serve, and whose corruption is gone

	retries map[string]retryState // by client ID; empty unless the partition is corrupt
}

func (l *ledger) Init(w *World) {
	l.w = w
	for _, t := range w.Opt.Topics {
		parts := make([]partLedger, t.Partitions)
		for i := range parts {
			parts[i] = partLedger{topic: t.Name, partition: int32(i), ofClient: true}
			l.all = append(l.all, &parts[i])
		}
		l.topics = append(l.topics, parts)
	}
}

func (p *partLedger) name() string { return fmt.Sprintf("%s-%d", p.topic, p.partition) }

// find returns a partition of any topic, or nil if the ledger has no entry for it.
func (l *ledger) find(topic string, partition int32) *partLedger {
	for _, p := range l.all {
		if p.partition == partition && p.topic == topic {
			return p
		}
	}
	return nil
}

// In returns the partition that a directory belongs to, and adds an entry for it if necessary.
func (l *ledger) In(dir string) *partLedger {
	topic, partition := SplitPartitionDir(dir)
	p := l.find(topic, partition)
	if p == nil {
		p = &partLedger{topic: topic, partition: partition}
		l.all = append(l.all, p)
	}
	return p
}

// SplitPartitionDir returns the topic and the partition in the path of a partition directory.
func SplitPartitionDir(dir string) (topic string, partition int32) {
	name := path.Base(dir)
	dash := strings.LastIndexByte(name, '-')
	number, _ := strconv.Atoi(name[dash+1:]) // any other directory gets a name that no partition has
	return name[:max(dash, 0)], int32(number)
}

// WasCorrupt reports whether a fault has ever damaged a file that a read of a partition needs.
func (l *ledger) WasCorrupt(topic string, partition int32) bool {
	p := l.find(topic, partition)
	return p != nil && (len(p.Damaged) > 0 || p.WasHurt || len(p.TxnIndexHitOn) > 0)
}

func (l *ledger) hasHarm(matches func(*Harm) bool) bool {
	return slices.ContainsFunc(l.all, func(p *partLedger) bool { return p.hasHarm(matches) })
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
