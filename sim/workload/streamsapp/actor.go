package streamsapp

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/sim/clock"
	"odradek/sim/workload"
)

const requestTimeout = 500 * clock.Millisecond

// actor is a process that waits either for one response or for one timer.
type actor struct {
	app        *application
	proc       workload.Process
	onResponse func(kmsg.Response) // called with nil if there was no response
	onTimer    func()
	timerAt    clock.Time
}

func (a *actor) launch(app *application, name string, rng prng.Source) {
	a.app = app
	a.proc = app.driver.Launch(name, rng,
		proto.Config{RequestTimeout: int64(requestTimeout), ConnectTimeout: int64(requestTimeout)}, a)
}

func (a *actor) oneIn(n int) bool { return a.proc.Random().IntN(n) == 0 }

func (a *actor) randomDelay(limit clock.Time) clock.Time {
	return 1 + clock.Time(a.proc.Random().N(uint64(limit)))
}

func (a *actor) after(d clock.Time, next func()) { a.timerAt, a.onTimer = a.app.driver.Now+d, next }

// askCoordinator sends a request to the group coordinator. It retries only if the coordinator has moved. code extracts
// the error code from a response.
func askCoordinator[R kmsg.Response](a *actor, q kmsg.Request, version int16, code func(R) int16, then func(R)) {
	a.onResponse = func(resp kmsg.Response) {
		r, _ := resp.(R)
		then(r)
	}
	a.proc.Do(proto.Operation{Request: q, Target: proto.Coordinator(proto.GroupCoordinator, groupID),
		MaxVersion: version,
		OneTry:     true, Timeout: int64(2 * requestTimeout),
		Refused: func(resp kmsg.Response) errcode.Code {
			if c := errcode.Code(code(resp.(R))); c == errcode.NotCoordinator {
				return c
			}
			return errcode.None
		}})
}

// commit stores an offset, and ignores the result: the oracle checks what reaches the log.
func (a *actor) commit(member string, epoch int32, metadata, topic string, partition int32, then func()) {
	q := &kmsg.OffsetCommitRequest{Group: groupID, MemberID: member, Generation: epoch, RetentionTimeMillis: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{
			{Partition: partition, Offset: int64(a.app.driver.Now), LeaderEpoch: -1, Metadata: &metadata}}}}}
	askCoordinator(a, q, 9, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode },
		func(*kmsg.OffsetCommitResponse) { then() })
}

func (a *actor) Work() {
	if next := a.onTimer; next != nil && a.app.driver.Now >= a.timerAt {
		a.onTimer = nil
		next()
	}
}

func (a *actor) Due() (clock.Time, bool) { return a.timerAt, a.onTimer != nil }

func (a *actor) Done(d *proto.Completion) { a.onResponse(d.Response) }
