package proto

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// Aborts finds the batches of aborted transactions in one partition of a read_committed Fetch response.
type Aborts struct {
	coming []kmsg.FetchResponseTopicPartitionAbortedTransaction // by first offset
	open   []record.ProducerID                                  // whose transaction has begun and will abort
}

// NewAborts takes the partition's list of aborted transactions.
func NewAborts(list []kmsg.FetchResponseTopicPartitionAbortedTransaction) Aborts {
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int { // some brokers do not sort them
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	return Aborts{coming: list}
}

// Skips reports whether a batch belongs to an aborted transaction. Pass it every batch of the response, in order.
func (a *Aborts) Skips(b *record.Batch) bool {
	for len(a.coming) > 0 && record.Offset(a.coming[0].FirstOffset) <= b.NextOffset()-1 {
		a.open = append(a.open, record.ProducerID(a.coming[0].ProducerID))
		a.coming = a.coming[1:]
	}
	i := slices.Index(a.open, b.ProducerID)
	if i < 0 || b.Attributes&record.AttrTransactional == 0 {
		return false
	}
	if b.Control() {
		a.open = slices.Delete(a.open, i, i+1)
	}
	return true
}
