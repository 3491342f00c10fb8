package clientlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/share"
)

// ShareDetail is a share group's progress in a partition, as reported by the partition's leader.
type ShareDetail struct {
	Group, Topic      string
	Partition, Leader int32
	StartOffset, Lag  int64

	Acquired     int64         // records that consumers hold
	Delayed      int64         // records that wait for a back-off or a delivery delay
	OldestAge    time.Duration // the age of the oldest unfinished record; 0 if there is none or it is unknown
	OldestHolder string        // the ID of the member that holds that record, or ""
	WindowFull   bool          // share.partition.max.record.locks keeps waiting records from being delivered

	DeadLettersPending int64  // records whose dead letters are not written yet
	DeadLettersLost    int64  // counted by the current leader; reset to 0 a day after the last loss
	DeadLettersBlocked bool   // the broker cannot write the pending dead letters, and keeps retrying
	DeadLetterError    string // the cause and fix for lost or blocked dead letters
}

// ShareDetails asks every broker about the partitions of share groups, and sorts the result by group, topic and
// partition. A partition is listed once its current leader has served a fetch of the group. Apache Kafka brokers do not
// report these details. If a broker fails, the result still has the partitions of the other brokers.
func (a *Admin) ShareDetails(ctx context.Context, groups ...string) ([]ShareDetail, error) {
	if len(groups) == 0 {
		return nil, nil
	}
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var out []ShareDetail
	err = inParallel(cluster.Brokers, func(b Broker) error {
		details, err := a.shareDetailsOf(ctx, b.ID, groups)
		mu.Lock()
		defer mu.Unlock()
		out = append(out, details...)
		return err
	})
	order := func(a, b ShareDetail) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Topic, b.Topic),
			cmp.Compare(a.Partition, b.Partition))
	}
	// During a leader change, two brokers can list the same partition. Use the entry that is further ahead.
	slices.SortFunc(out, func(a, b ShareDetail) int {
		return cmp.Or(order(a, b), cmp.Compare(b.StartOffset, a.StartOffset))
	})
	return slices.CompactFunc(out, func(a, b ShareDetail) bool { return order(a, b) == 0 }), err
}

func (a *Admin) shareDetailsOf(ctx context.Context, id int32, groups []string) (out []ShareDetail, err error) {
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	req.UnknownTags.Set(share.DetailsTag, []byte{})
	for _, group := range groups {
		req.Groups = append(req.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: group})
	}
	resp, broker, err := askOnce[*kmsg.DescribeShareGroupOffsetsResponse](ctx, a, req, proto.Broker(id))
	if err != nil {
		return nil, err
	}
	var failed []error
	for _, g := range resp.Groups {
		if errcode.Code(g.ErrorCode) == errcode.GroupAuthorizationFailed { // only a coordinator returns other errors
			failed = append(failed,
				refusal("DescribeShareGroupOffsets "+g.GroupID, "", -1, broker, g.ErrorCode, g.ErrorMessage))
		}
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				p.UnknownTags.Each(func(tag uint32, value []byte) {
					if tag != share.DetailsTag {
						return
					}
					d, err := share.ParseDetails(value)
					if err != nil {
						failed = append(failed, fmt.Errorf("broker %s: %w", broker, err))
						return
					}
					out = append(out, ShareDetail{Group: g.GroupID, Topic: t.Topic, Partition: p.Partition, Leader: id,
						StartOffset: p.StartOffset, Lag: p.Lag, Acquired: d.Acquired, Delayed: d.Delayed,
						OldestAge: time.Duration(d.OldestAgeMs) * time.Millisecond, OldestHolder: d.OldestHolder,
						WindowFull: d.WindowFull, DeadLettersPending: d.DeadLettersPending,
						DeadLettersLost: d.DeadLettersLost, DeadLettersBlocked: d.DeadLettersBlocked,
						DeadLetterError: d.DeadLetterError})
				})
			}
		}
	}
	return out, errors.Join(failed...)
}
