package sharecheck

import (
	"cmp"
	"fmt"
	"maps"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/share"
)

type position struct {
	partition int32
	offset    int64
}

// ledger records deliveries and acknowledgements in the order in which the proxies (see tap) observe them.
type ledger struct {
	mu          sync.Mutex
	clock       int64
	committedAt map[position]int64 // the value of clock when an accept or reject first succeeded
	counts      map[string]int     // committed acknowledgements by client library and by partition
	deliveries  int
	err         error // the first violation
}

func newLedger() *ledger {
	return &ledger{committedAt: map[position]int64{}, counts: map[string]int{}}
}

// pendingRequest is a request whose response has not arrived yet.
type pendingRequest struct {
	client          string
	request         kmsg.Request
	sentAt          int64
	finishedOffsets map[int32][]int64 // the offsets that it accepts or rejects, by partition
}

func (x *pendingRequest) add(partition int32, first, last int64, types []int8) {
	for offset := first; offset <= last; offset++ {
		if t := share.AckType(types[int(offset-first)%len(types)]); t == share.AckAccept || t == share.AckReject {
			x.finishedOffsets[partition] = append(x.finishedOffsets[partition], offset)
		}
	}
}

func (l *ledger) onRequest(client string, req kmsg.Request) *pendingRequest {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clock++
	x := &pendingRequest{client, req, l.clock, map[int32][]int64{}}
	switch req := req.(type) {
	case *kmsg.ShareFetchRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				for _, b := range p.AcknowledgementBatches {
					x.add(p.Partition, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	case *kmsg.ShareAcknowledgeRequest:
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				for _, b := range p.AcknowledgementBatches {
					x.add(p.Partition, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	}
	return x
}

func (l *ledger) onResponse(x *pendingRequest, resp kmsg.Response) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch resp := resp.(type) {
	case *kmsg.ShareFetchResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				l.acknowledged(x, p.Partition, p.AcknowledgeErrorCode)
				for _, a := range p.AcquiredRecords {
					l.delivered(x, p.Partition, a.FirstOffset, a.LastOffset)
				}
			}
		}
	case *kmsg.ShareAcknowledgeResponse:
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				l.acknowledged(x, p.Partition, p.ErrorCode)
			}
		}
	}
}

func (l *ledger) acknowledged(x *pendingRequest, partition int32, code int16) {
	for _, offset := range x.finishedOffsets[partition] {
		if at := (position{partition, offset}); code == 0 && l.committedAt[at] == 0 {
			l.committedAt[at] = l.clock
			l.counts[x.client]++
			l.counts[fmt.Sprint("partition ", partition)]++
		}
	}
}

func (l *ledger) delivered(x *pendingRequest, partition int32, first, last int64) {
	for offset := first; offset <= last; offset++ {
		l.deliveries++
		if at := l.committedAt[position{partition, offset}]; at > 0 && at < x.sentAt && l.err == nil {
			l.err = fmt.Errorf("offset %d of partition %d was delivered to %s after its acknowledgement was committed",
				offset, partition, x.client)
		}
	}
}

func (l *ledger) fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = cmp.Or(l.err, err)
}

// totals returns the counts of committed acknowledgements, the deliveries, and the first violation.
func (l *ledger) totals() (committed map[string]int, deliveries int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.counts), l.deliveries, l.err
}
