package odradektest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// withQueue runs a test on a virtual clock. Each partition of the topic jobs has the given number of
// records, which the share group workers reads from the start.
func withQueue(t *testing.T, nodes, partitions, records int, test func(*testing.T, *Broker)) {
	synctest.Test(t, func(t *testing.T) {
		k := Start(t, Nodes(nodes), Topic("jobs", partitions))
		k.ConfigureGroup("workers", "share.auto.offset.reset=earliest", "share.record.lock.duration.ms=2000")
		var messages []clientlib.Message
		for i := range partitions * records {
			messages = append(messages,
				clientlib.Message{Topic: "jobs", Partition: new(int32(i / records)), Value: fmt.Append(nil, i)})
		}
		k.Produce(messages...)
		test(t, k)
	})
}

func shareConsumer(t *testing.T, k *Broker, maxRecords int) *clientlib.Share {
	t.Helper()
	q, err := k.Client().Share(clientlib.ShareConfig{ID: "workers", Topics: []string{"jobs"}, MaxRecords: maxRecords})
	check(t, err)
	return q
}

func within(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// wantPoll checks the deliveries of one Poll, each written as value#count.
func wantPoll(t *testing.T, q *clientlib.Share, want string) []*clientlib.Delivery {
	t.Helper()
	deliveries, err := q.Poll(within(t, time.Second))
	check(t, err)
	var got []string
	for _, d := range deliveries {
		got = append(got, fmt.Sprintf("%s#%d", d.Record.Value, d.Count))
	}
	if strings.Join(got, " ") != want {
		t.Fatalf("Poll returned %v, want %s", got, want)
	}
	return deliveries
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

func wantStart(t *testing.T, k *Broker, want int64) {
	t.Helper()
	if got := k.Committed("workers", "jobs", 0); got != want {
		t.Fatalf("the start offset is %d, want %d", got, want)
	}
}

func TestShareAcknowledgements(t *testing.T) {
	withQueue(t, 1, 1, 6, func(t *testing.T, k *Broker) {
		a, b := shareConsumer(t, k, 4), shareConsumer(t, k, 0)
		d := wantPoll(t, a, "0#1 1#1 2#1 3#1")
		a.Accept(d[0])
		a.Reject(d[1])
		a.Release(d[2], d[0])
		check(t, a.Commit(t.Context()))
		wantStart(t, k, 2)
		b.Accept(wantPoll(t, b, "2#2 4#1 5#1")...)
		check(t, a.Close(t.Context()))
		b.Accept(wantPoll(t, b, "3#2")...)
		check(t, b.Close(t.Context()))
		wantStart(t, k, 6)
		_, err := a.Poll(t.Context())
		wantError(t, err, proto.ErrClosed)
	})
}

func TestShareLockLost(t *testing.T) {
	for name, lose := range map[string]func(*Broker){
		"expiry":     func(*Broker) { time.Sleep(3 * time.Second) },
		"clock":      func(k *Broker) { k.Advance(3 * time.Second) },
		"connection": func(k *Broker) { k.On(ShareAcknowledge).Group("workers").Once().Close() },
		"session":    func(k *Broker) { k.On(ShareAcknowledge).Once().Error("SHARE_SESSION_NOT_FOUND") },
	} {
		t.Run(name, func(t *testing.T) {
			withQueue(t, 1, 1, 1, func(t *testing.T, k *Broker) {
				q := shareConsumer(t, k, 1)
				d := wantPoll(t, q, "0#1")
				lose(k)
				q.Accept(d...)
				wantError(t, q.Commit(t.Context()), clientlib.ErrLockLost)
				q.Accept(wantPoll(t, q, "0#2")...)
				check(t, q.Commit(t.Context()))
				wantStart(t, k, 1)
			})
		})
	}
}

func TestShareRenewal(t *testing.T) {
	withQueue(t, 1, 1, 3, func(t *testing.T, k *Broker) {
		q := shareConsumer(t, k, 2)
		d := wantPoll(t, q, "0#1 1#1")
		time.Sleep(1500 * time.Millisecond)
		q.Renew(d[0])
		check(t, q.Commit(t.Context()))
		if left := time.Until(q.Deadline(d[0])); left != 2*time.Second {
			t.Errorf("the renewed lock lasts %v, want 2s", left)
		}
		time.Sleep(time.Second)
		q.Accept(d...) // the expired lock must not fail the renewed one
		wantError(t, q.Commit(t.Context()), clientlib.ErrLockLost)
		wantStart(t, k, 1)

		k.ConfigureGroup("workers", "share.renew.acknowledge.enable=false")
		d = wantPoll(t, q, "1#2 2#1")
		q.Accept(d[0])
		q.Renew(d[1])
		if err := q.Commit(t.Context()); clientlib.Code(err) != errcode.InvalidRecordState {
			t.Errorf("a disabled renewal returned %v", err)
		}
		q.Accept(d[1])
		check(t, q.Commit(t.Context()))
		wantStart(t, k, 3)
	})
}

func TestSharePartitionErrorsKeepTheSession(t *testing.T) {
	withQueue(t, 1, 1, 2, func(t *testing.T, k *Broker) {
		q := shareConsumer(t, k, 1)
		first := wantPoll(t, q, "0#1")
		k.On(ShareFetch).Topic("jobs").Partition(0).Once().Error("TOPIC_AUTHORIZATION_FAILED")
		if _, err := q.Poll(within(t, time.Second)); fmt.Sprint(proto.MissingPermissions(err)) !=
			"[READ on topic jobs]" {
			t.Fatalf("Poll returned %v", err)
		}
		q.Accept(append(first, wantPoll(t, q, "1#1")...)...)
		k.On(ShareAcknowledge).Times(2).Error("COORDINATOR_NOT_AVAILABLE")
		check(t, q.Commit(t.Context()))
		wantStart(t, k, 2)
	})
}

func TestShareDoesNotFetchAhead(t *testing.T) {
	withQueue(t, 3, 3, 2, func(t *testing.T, k *Broker) {
		q := shareConsumer(t, k, 1)
		for i := range 6 {
			d, err := q.Poll(within(t, 10*time.Second))
			if check(t, err); len(d) != 1 || d[0].Count != 1 {
				t.Fatalf("Poll returned %d records, the first with count %d", len(d), d[0].Count)
			}
			q.Accept(d...)
			check(t, q.Commit(t.Context()))
			if i == 1 {
				time.Sleep(3 * time.Second) // a prefetched record would expire
				k.Expire("workers", q.MemberID())
				k.MoveLeader("jobs", 0)
			}
		}
	})
}

func TestShareProcess(t *testing.T) {
	withQueue(t, 1, 1, 5, func(t *testing.T, k *Broker) {
		var mu sync.Mutex
		var calls []string
		running, most := 0, 0
		err := shareConsumer(t, k, 0).Process(within(t, 20*time.Second), 3,
			func(_ context.Context, d *clientlib.Delivery) error {
				call := fmt.Sprintf("%s#%d", d.Record.Value, d.Count)
				mu.Lock()
				calls, running, most = append(calls, call), running+1, max(most, running+1)
				mu.Unlock()
				time.Sleep(5 * time.Second) // needs several renewals
				mu.Lock()
				defer mu.Unlock()
				running--
				return map[string]error{"1#1": errors.New("busy"),
					"2#1": fmt.Errorf("bad: %w", clientlib.ErrReject)}[call]
			})
		wantError(t, err, context.DeadlineExceeded)
		if slices.Sort(calls); fmt.Sprint(calls) != "[0#1 1#1 1#2 2#1 3#1 4#1]" || most != 3 {
			t.Errorf("the handler was called for %v, at most %d at a time", calls, most)
		}
		wantStart(t, k, 5)
	})
}

func TestShareProcessCancelsHandlers(t *testing.T) {
	withQueue(t, 1, 1, 1, func(t *testing.T, k *Broker) {
		var reported error
		q, err := k.Client().Share(clientlib.ShareConfig{ID: "workers", Topics: []string{"jobs"},
			OnError: func(err error) { reported = err }})
		check(t, err)
		k.On(ShareAcknowledge).Once().Close()
		var causes []error
		err = q.Process(within(t, 5*time.Second), 1, func(ctx context.Context, _ *clientlib.Delivery) error {
			<-ctx.Done()
			causes = append(causes, context.Cause(ctx))
			return nil
		})
		wantError(t, err, context.DeadlineExceeded)
		wantError(t, reported, clientlib.ErrLockLost)
		if !slices.Equal(causes, []error{clientlib.ErrLockLost, context.DeadlineExceeded}) {
			t.Errorf("the handlers were cancelled with %v", causes)
		}
		wantStart(t, k, 1) // the last result is committed although ctx has ended
	})
}

func TestShareAdministration(t *testing.T) {
	withQueue(t, 1, 1, 4, func(t *testing.T, k *Broker) {
		ctx, admin, q := t.Context(), k.Client().Admin(), shareConsumer(t, k, 3)
		wantOffsets := func(want string) {
			t.Helper()
			offsets, err := admin.OffsetsOfShareGroups(ctx, "workers")
			got := ""
			for _, o := range offsets["workers"] {
				got += fmt.Sprintf("start %d, lag %d", o.StartOffset, o.Lag)
			}
			if check(t, err); got != want {
				t.Fatalf("the offsets are %q, want %q", got, want)
			}
		}
		d := wantPoll(t, q, "0#1 1#1 2#1")
		q.Accept(d[0], d[2])
		check(t, q.Commit(ctx))
		wantOffsets("start 1, lag 2")
		listed, err := admin.Groups(ctx)
		check(t, err)
		described, err := admin.DescribeGroups(ctx, "workers")
		check(t, err)
		if m := described[0].Members[0]; listed[0].Type != clientlib.ShareGroupType || m.ID != q.MemberID() ||
			!slices.Equal(m.Assignment, q.Assignment()) {
			t.Errorf("listed %+v, described %+v", listed, described)
		}
		reset := clientlib.ShareOffset{TopicPartition: clientlib.TopicPartition{Topic: "jobs"}, StartOffset: 2}
		if err := admin.AlterShareOffsets(ctx, "workers", reset); clientlib.Code(err) != errcode.NonEmptyGroup {
			t.Errorf("resetting an active group returned %v", err)
		}
		check(t, q.Close(ctx))
		check(t, admin.AlterShareOffsets(ctx, "workers", reset))
		wantOffsets("start 2, lag 2")
		q = shareConsumer(t, k, 3)
		wantPoll(t, q, "2#1 3#1")
		check(t, q.Close(ctx))
		check(t, admin.DeleteShareOffsets(ctx, "workers", "jobs"))
		wantOffsets("")
	})
}

func TestSharePollNamesAMissingTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := shareConsumer(t, Start(t), 1).Poll(within(t, time.Second))
		if wantError(t, err, context.DeadlineExceeded); !strings.Contains(err.Error(), "jobs: UNKNOWN_TOPIC") {
			t.Errorf("the error does not name the cause: %v", err)
		}
	})
}
