package cluster

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// trackAppends records the batches that leaders append at each offset of the clients' partitions.
func trackAppends(n *Node) {
	for i := range n.P.Fx.Disk {
		op := &n.P.Fx.Disk[i]
		if op.Kind != contract.DiskAppend || op.Copied {
			continue
		}
		p := n.ledgerOf(op.Stream)
		if p == nil {
			continue
		}
		if p.appends == nil {
			p.appends = map[record.Offset][]oracle.Batch{}
		}
		for offset := op.Batch.BaseOffset; offset < op.Batch.NextOffset(); offset++ {
			p.appends[offset] = append(p.appends[offset], oracle.BatchOf(&op.Batch))
		}
	}
}

// Overwritten reports, at the end of a run, whether a record that a leader appended at an offset may be lost. That is
// the case if leaders have appended the offset twice, or if the log now ends at or below it.
func (w *World) Overwritten(topic string, partition int32, offset record.Offset) bool {
	p := w.Ledger.OraclePartition(topic, partition)
	_, log, led := w.Leads(topic, partition)
	return p == nil || !led || offset >= log.LogEnd || len(p.appends[offset]) > 1
}
