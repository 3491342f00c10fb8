package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/kafka"
	"odradek/core/errcode"
)

// Commits holds the throughput and latency of synchronous offset commits.
type Commits struct {
	PerSecond float64
	P50, P99  time.Duration
}

// commit runs clients that commit offsets synchronously for the given time. Each client uses its own group.
func commit(ctx context.Context, address string, clients int, length time.Duration) (Commits, error) {
	times, errs := make([][]time.Duration, clients), make([]error, clients)
	begin := time.Now()
	var all sync.WaitGroup
	for i := range clients {
		all.Go(func() {
			conn, err := kafka.Dial(address, callTimeout)
			if err != nil {
				errs[i] = err
				return
			}
			defer conn.Close()
			group := fmt.Sprintf("committer-%d", i)
			for n := int64(0); time.Since(begin) < length && ctx.Err() == nil; n++ {
				from := time.Now()
				if err := commitOne(conn, group, n); err != nil {
					errs[i] = err
					return
				}
				times[i] = append(times[i], time.Since(from))
			}
		})
	}
	all.Wait()
	took := time.Since(begin)
	sorted := slices.Concat(times...)
	slices.Sort(sorted)
	if err := errors.Join(append(errs, ctx.Err())...); err != nil || len(sorted) == 0 {
		return Commits{}, err
	}
	return Commits{float64(len(sorted)) / took.Seconds(), sorted[len(sorted)/2], sorted[len(sorted)*99/100]}, nil
}

func commitOne(conn *kafka.Conn, group string, offset int64) error {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.SetVersion(8)
	req.Group, req.Generation = group, -1
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset, p.LeaderEpoch = offset, -1
	req.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	resp, err := conn.Call(req, callTimeout)
	if err != nil {
		return fmt.Errorf("%s: OffsetCommit: %w", group, err)
	}
	if code := errcode.Code(resp.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode); code != errcode.None {
		return fmt.Errorf("%s: OffsetCommit: %s", group, code)
	}
	return nil
}
