package mirrored

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/workload"
)

// sourceState is the state of the source cluster before an attempt to promote the mirror.
type sourceState struct {
	logs    []*mirrorcheck.Log
	ends    []record.Offset
	offsets map[*mirrorcheck.Log]groupOffset
}

type groupOffset struct {
	offset   record.Offset
	epoch    record.Epoch
	metadata string
}

// promote stops the source's applications and runs `odradek mirror promote`. Afterwards, the promoted cluster must have
// everything that the source had, and the consumer group must resume at the same offsets (oracle X4).
func (x *side) promote(s *workload.Script) {
	x.other.stopApps(s)
	var before sourceState
	s.Insist(func() bool {
		if x.countTopics(mirror.Stopped, mirror.Conflict) > 0 && !x.rejoin(s) {
			return false
		}
		if x.countTopics(mirror.Promoting, mirror.Promoted) == 0 {
			before = sourceState{logs: x.other.model.Logs(x.topics...), offsets: x.other.groupOffsets(s, pipelineGroup)}
			for _, l := range before.logs {
				before.ends = append(before.ends, l.End)
			}
		}
		// The topic states show whether it succeeded.
		_ = x.command(s, "promote", func(session *mirroring.Session) error {
			_, err := mirroring.Promote(session, mirroring.Promotion{Name: mirrorcheck.Name,
				Idle: int64(100 * millisecond), Limit: mirroring.WaitLimit{Total: int64(2 * second)}})
			return err
		})
		return x.countTopics(mirror.Promoted) == len(x.topics)
	})
	x.w.Reach(mark.MirrorPromoted)
	x.step = "checking the promotion"
	promoted := x.groupOffsets(s, pipelineGroup)
	after := x.other.groupOffsets(s, pipelineGroup) // A delayed commit may have arrived.
	for i, source := range before.logs {
		if x.model.MayHaveLostRecords(source) {
			continue
		}
		logs := x.model.Logs(source.Topic)
		if int(source.ID.Partition) >= len(logs) || x.model.Copied(logs[source.ID.Partition]) < before.ends[i] {
			x.broken(source, "the promoted topic lacks some of the source's %d offsets", before.ends[i])
			return
		}
		l := logs[source.ID.Partition]
		if inSource, ok := before.offsets[source]; ok && inSource == after[source] {
			x.checkResumes(l, promoted[l], inSource)
		}
		x.runAndWait(s, func(s *workload.Script) { x.compare(s, "X4", l, source, x.model.Copied(l)) })
	}
}

func (x *side) broken(l *mirrorcheck.Log, format string, args ...any) {
	x.w.Fail(cluster.Correctness, "X4", fmt.Sprintf("%s-%d: ", l.Topic, l.ID.Partition)+fmt.Sprintf(format, args...))
}

// checkResumes compares the group's offsets in the two clusters. A consumer validates a committed leader epoch against
// the local log, so the epoch must be either absent or correct for that log.
func (x *side) checkResumes(l *mirrorcheck.Log, promoted, inSource groupOffset) {
	if promoted.offset != inSource.offset || promoted.metadata != inSource.metadata ||
		promoted.epoch != record.NoEpoch && promoted.epoch != l.EpochAt(promoted.offset-1) {
		x.broken(l, "after the promotion, the group has %+v, but it had %+v on the source, and the record before that "+
			"offset has the leader epoch %d here", promoted, inSource, l.EpochAt(promoted.offset-1))
	}
}

// groupOffsets returns a group's committed offsets in this cluster.
func (x *side) groupOffsets(s *workload.Script, group string) (all map[*mirrorcheck.Log]groupOffset) {
	x.runAndWait(s, func(s *workload.Script) {
		s.Insist(func() bool {
			s.Do(proto.Operation{Request: &kmsg.OffsetFetchRequest{Group: group}, MaxVersion: 7,
				Target: proto.Coordinator(proto.GroupCoordinator, group), Timeout: int64(2 * second),
				Refused: func(r kmsg.Response) errcode.Code {
					return errcode.Code(r.(*kmsg.OffsetFetchResponse).ErrorCode)
				}})
			resp, _ := s.Await().Response.(*kmsg.OffsetFetchResponse)
			if resp == nil || resp.ErrorCode != 0 {
				return false
			}
			all = map[*mirrorcheck.Log]groupOffset{}
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					if logs := x.model.Logs(t.Topic); int(p.Partition) < len(logs) && p.Metadata != nil {
						all[logs[p.Partition]] = groupOffset{record.Offset(p.Offset), record.Epoch(p.LeaderEpoch),
							*p.Metadata}
					}
				}
			}
			return true
		})
	})
	return all
}
