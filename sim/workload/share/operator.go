package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/sim/clock"
	"odradek/sim/oracle/sharecheck"
	"odradek/sim/requests"
)

// operator sets up the share groups and monitors their lag. It also resets and deletes groups, adds a partition, and
// deletes records.
type operator struct {
	script
	caughtUp int // number of groups that have reported no lag after the faults
}

func (q *shareWorkload) startOperator() {
	o := &operator{}
	o.launch(q, "shareoperator", proto.Config{}, o)
	o.after(retryPause, o.setUp)
}

func (o *operator) wait() {
	if o.inFaultPhase() {
		o.after(min(1500*clock.Millisecond, max(o.w.Ends()-o.w.Now, 0)+retryPause), o.step)
	} else {
		o.after(retryPause, o.step)
	}
}

func (o *operator) step() {
	group := o.Random().IntN(len(o.opt.Groups))
	switch {
	case o.partitionCount < o.opt.Partitions && (!o.inFaultPhase() || o.oneIn(2)):
		o.addPartition()
	case !o.inFaultPhase():
		o.verify()
	case o.opt.Resets && o.oneIn(2):
		o.stopped[group] = true
		o.reset(group, o.resetRequest(o.opt.Groups[group].ID))
	case o.opt.DeletesRecords && o.oneIn(2):
		o.deleteRecords()
	default:
		o.describe(group, func(bool) { o.wait() })
	}
}

func (o *operator) addPartition() {
	o.w.Shares.AddingPartition()
	req := requests.CreatePartitions(sharecheck.SourceTopic, o.opt.Partitions, 1000)
	o.retryUntilSuccess(req, func(r kmsg.Response) bool {
		code := errcode.Code(r.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode)
		return code == errcode.None || code == errcode.InvalidPartitions // an earlier attempt has succeeded
	}, func() {
		o.partitionCount = o.opt.Partitions
		o.wait()
	})
}

// verify ends the workload once every record is finished and every group reports no lag.
func (o *operator) verify() {
	if o.activeProducers > 0 || o.w.Shares.Unfinished() != "" {
		o.wait()
		return
	}
	o.describe(o.caughtUp, func(noLag bool) {
		if noLag {
			o.caughtUp++
		}
		if o.verified = o.caughtUp == len(o.opt.Groups); !o.verified {
			o.wait()
		}
	})
}

// groupError returns the error of a whole group in a response to the operator.
func groupError(response kmsg.Response) errcode.Code {
	switch r := response.(type) {
	case *kmsg.DescribeShareGroupOffsetsResponse:
		return errcode.Code(r.Groups[0].ErrorCode)
	case *kmsg.AlterShareGroupOffsetsResponse:
		return errcode.Code(r.ErrorCode)
	case *kmsg.DeleteShareGroupOffsetsResponse:
		return errcode.Code(r.ErrorCode)
	case *kmsg.DeleteGroupsResponse:
		return errcode.Code(r.Groups[0].ErrorCode)
	}
	return errcode.RequestTimedOut
}

func (o *operator) askCoordinator(group int, req kmsg.Request, then func(*proto.Completion)) {
	o.call(proto.Operation{Request: req, Refused: groupError,
		Target: proto.Coordinator(proto.GroupCoordinator, o.opt.Groups[group].ID)}, then)
}

func (o *operator) describe(group int, then func(noLag bool)) {
	id := o.opt.Groups[group].ID
	req := &kmsg.DescribeShareGroupOffsetsRequest{Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: id}}}
	o.askCoordinator(group, req, func(d *proto.Completion) {
		var finished int32
		if groupError(d.Response) == errcode.None {
			for _, t := range d.Response.(*kmsg.DescribeShareGroupOffsetsResponse).Groups[0].Topics {
				for _, p := range t.Partitions {
					if p.ErrorCode != 0 {
						continue
					}
					o.w.Shares.CheckLag(id, p.Partition, p.StartOffset, p.Lag)
					if p.Lag == 0 && p.StartOffset == o.w.Shares.End(p.Partition) {
						finished++
					}
				}
			}
		}
		then(finished == o.opt.Partitions)
	})
}

func (o *operator) randomOffset(partition int32) int64 {
	return int64(o.Random().N(uint64(o.w.Shares.End(partition) + 1)))
}

func (o *operator) resetRequest(group string) kmsg.Request {
	switch o.Random().IntN(4) {
	case 0:
		return &kmsg.DeleteGroupsRequest{Groups: []string{group}}
	case 1:
		return &kmsg.DeleteShareGroupOffsetsRequest{GroupID: group,
			Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: sharecheck.SourceTopic}}}
	}
	topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: sharecheck.SourceTopic}
	for p := range 1 + int32(o.Random().IntN(int(o.partitionCount))) {
		topic.Partitions = append(topic.Partitions,
			kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: p, StartOffset: o.randomOffset(p)})
	}
	return &kmsg.AlterShareGroupOffsetsRequest{GroupID: group, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{topic}}
}

// reset repeats a request until the group is empty, and then restarts the workers whatever the result.
func (o *operator) reset(group int, req kmsg.Request) {
	o.askCoordinator(group, req, func(d *proto.Completion) {
		if groupError(d.Response) == errcode.NonEmptyGroup && o.inFaultPhase() {
			o.after(4*retryPause, func() { o.reset(group, req) })
			return
		}
		o.stopped[group] = false
		o.wait()
	})
}

func (o *operator) deleteRecords() {
	p := int32(o.Random().IntN(int(o.partitionCount)))
	req := requests.DeleteRecords(sharecheck.SourceTopic, p, o.randomOffset(p), 500)
	o.call(proto.Operation{Request: req, Target: proto.Leader(sharecheck.SourceTopic, p)},
		func(*proto.Completion) { o.wait() })
}
