package shares

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/core/share"
	"odradek/net/wire"
)

// endMargin is the number of records before the end of a partition at which a pass stops, so that no fetch has to wait.
const endMargin = 5000

// fetchBytes is far below the clients' default of 50 MiB. That favors Kafka, which visits every batch
// within the limit on each fetch.
const fetchBytes = 128 << 10

// measure drains the backlog for a duration. Each pass over the backlog uses a new group.
func (e *Entrant) measure(ctx context.Context, c Cell, length time.Duration) (sum Sample, err error) {
	for sum.Took < length || sum.Records == 0 {
		s, err := e.drain(ctx, c, length-sum.Took)
		if err != nil {
			return sum, err
		}
		sum = Sample{sum.Records + s.Records, sum.Took + s.Took, sum.CPU + s.CPU}
	}
	return sum, nil
}

// drain runs one pass. Creating the group and opening the sessions is not measured.
func (e *Entrant) drain(ctx context.Context, c Cell, length time.Duration) (s Sample, err error) {
	group, starts := e.newGroup(), make([]clientlib.ShareOffset, partitions)
	for i := range starts {
		starts[i].Topic, starts[i].Partition = topic, int32(i)
	}
	if err := e.client.Admin().AlterShareOffsets(ctx, group, starts...); err != nil {
		return s, err
	}
	consumers := make([]*consumer, c.Consumers)
	for i := range consumers {
		conn, err := net.DialTimeout("tcp", e.Broker.Address(), operationTimeout)
		if err != nil {
			return s, err
		}
		defer conn.Close()
		consumers[i] = newConsumer(conn, group, i, e.topicID, c.Records)
		if err := errors.Join(conn.SetDeadline(time.Now().Add(length+operationTimeout)),
			consumers[i].fetch()); err != nil {
			return s, err
		}
	}
	before, err := e.Broker.Usage()
	if err != nil {
		return s, err
	}
	var all sync.WaitGroup
	var stop atomic.Bool
	errs, began := make([]error, len(consumers)), time.Now()
	for i, k := range consumers {
		all.Go(func() {
			for !stop.Load() {
				if errs[i] = k.fetch(); errs[i] != nil || k.highest >= e.end-endMargin || time.Since(began) >= length {
					stop.Store(true)
				}
			}
		})
	}
	all.Wait()
	s.Took = time.Since(began)
	after, err := e.Broker.Usage()
	s.CPU = after.Sub(before).CPU
	for _, k := range consumers {
		s.Records += k.committed
	}
	return s, cmp.Or(cmp.Or(errs...), err)
}

// consumer is a share consumer that fetches from one partition, which matches what the group's assignor would assign.
// Each fetch acknowledges the records of the previous response. The consumer does not decode the records, so that the
// broker has the CPU to itself.
type consumer struct {
	conn    net.Conn
	in      *bufio.Reader
	buffer  []byte
	request kmsg.ShareFetchRequest

	held, committed int64
	highest         int64 // highest acquired offset
}

func newConsumer(conn net.Conn, group string, i int, topicID [16]byte, records int) *consumer {
	k := &consumer{conn: conn, in: bufio.NewReaderSize(conn, 32<<10), request: kmsg.ShareFetchRequest{Version: 2,
		GroupID: &group, MemberID: new(fmt.Sprintf("member-%015d", i)), MaxWaitMillis: 100, MinBytes: 1,
		MaxBytes: fetchBytes, MaxRecords: int32(records), BatchSize: int32(records),
		Topics: []kmsg.ShareFetchRequestTopic{{TopicID: topicID,
			Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: int32(i % partitions)}}}}}}
	if records == 1 { // the default mode would acquire a whole batch
		k.request.ShareAcquireMode = 1
	}
	return k
}

var accept = []int8{int8(share.AckAccept)}

func (k *consumer) fetch() error {
	resp, err := k.exchange()
	if err != nil {
		return err
	}
	k.request.ShareSessionEpoch++
	acks := &k.request.Topics[0].Partitions[0].AcknowledgementBatches
	k.committed, k.held, *acks = k.committed+k.held, 0, (*acks)[:0]
	code := resp.ErrorCode
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			code = cmp.Or(code, p.ErrorCode, p.AcknowledgeErrorCode)
			for _, a := range p.AcquiredRecords {
				k.held, k.highest = k.held+a.LastOffset-a.FirstOffset+1, a.LastOffset
				if a.DeliveryCount != 1 || int64(len(p.Records)) < k.held*recordSize {
					return fmt.Errorf("offset %d was delivered twice or without its record", a.FirstOffset)
				}
				*acks = append(*acks, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
					FirstOffset: a.FirstOffset, LastOffset: a.LastOffset, AcknowledgeTypes: accept})
			}
		}
	}
	if code != 0 {
		return fmt.Errorf("ShareFetch failed with %v", errcode.Code(code))
	}
	return nil
}

func (k *consumer) exchange() (*kmsg.ShareFetchResponse, error) {
	k.buffer = wire.AppendRequest(k.buffer[:0], k.request.ShareSessionEpoch, "bench", &k.request)
	if _, err := k.conn.Write(k.buffer); err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(k.in, k.buffer[:4]); err != nil {
		return nil, err
	}
	size := int(binary.BigEndian.Uint32(k.buffer))
	k.buffer = slices.Grow(k.buffer[:0], size)[:size]
	if _, err := io.ReadFull(k.in, k.buffer); err != nil {
		return nil, err
	}
	_, resp, err := wire.DecodeResponse(&k.request, k.buffer)
	if err != nil {
		return nil, err
	}
	return resp.(*kmsg.ShareFetchResponse), nil
}
