package follower

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica/relocate"
	"odradek/core/stream"
)

// OnAlterReplicaLogDirs starts to move replicas to other log directories of this broker. It responds without waiting
// for the copies. If a partition is listed twice, the last directory wins.
func (f *Follower) OnAlterReplicaLogDirs(r *contract.Request) {
	req := r.Body.(*kmsg.AlterReplicaLogDirsRequest)
	var requested []relocate.Partition
	paths := map[relocate.Partition]string{}
	for i := range req.Dirs {
		for _, t := range req.Dirs[i].Topics {
			for _, number := range t.Partitions {
				p := relocate.Partition{Topic: t.Topic, Number: number}
				if _, duplicate := paths[p]; !duplicate {
					requested = append(requested, p)
				}
				paths[p] = req.Dirs[i].Dir
			}
		}
	}
	slices.SortStableFunc(requested, func(a, b relocate.Partition) int { return strings.Compare(a.Topic, b.Topic) })
	response := req.ResponseKind().(*kmsg.AlterReplicaLogDirsResponse)
	for _, p := range requested {
		if n := len(response.Topics); n == 0 || response.Topics[n-1].Topic != p.Topic {
			response.Topics = append(response.Topics, kmsg.AlterReplicaLogDirsResponseTopic{Topic: p.Topic})
		}
		t := &response.Topics[len(response.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p.Number,
			ErrorCode: int16(f.alterLogDir(p, paths[p]))})
	}
	f.Answer(r, response)
}

// alterLogDir starts one move, with the same order of checks as Kafka.
func (f *Follower) alterLogDir(p relocate.Partition, path string) errcode.Code {
	same := func(other string) bool { return strings.TrimRight(other, "/") == strings.TrimRight(path, "/") }
	dir := slices.IndexFunc(f.logdir.Dirs, func(d logdir.DirState) bool { return same(d.Path) })
	switch {
	case !p.Fits():
		return errcode.InvalidTopicException
	case dir < 0 && !slices.ContainsFunc(f.logdir.Absent, same), dir >= 0 && f.logdir.MetadataOnly(stream.DirID(dir)):
		return errcode.LogDirNotFound
	case dir < 0 || f.logdir.Dirs[dir].Failed:
		return errcode.KafkaStorageError
	case f.NodeConfig().Cordoned(path):
		return errcode.InvalidReplicaAssignment
	}
	rep, code := f.replica.ReplicaFor(p.Topic, record.UUID{}, p.Number)
	if code == errcode.KafkaStorageError || rep != nil && rep.Failed() != errcode.None {
		return errcode.KafkaStorageError
	}
	if f.logdir.Dirs[dir].Full && (rep == nil || rep.Dir != stream.DirID(dir)) {
		return errcode.KafkaStorageError
	}
	f.replica.Moves.RequestDir(p, stream.DirID(dir))
	switch code {
	case errcode.None:
		f.startRequestedMove(rep)
	case errcode.NotLeaderOrFollower:
		return errcode.ReplicaNotAvailable
	}
	return code
}
