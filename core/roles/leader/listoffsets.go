package leader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
)

// The timestamps of ListOffsets that name a place instead of a time.
const (
	latestOffset   = -1
	earliestOffset = -2
	maxTimestamp   = -3 // version 7
	earliestLocal  = -4 // version 8
	latestTiered   = -5 // version 9
	pendingUpload  = -6 // version 11
)

// listOffsets is a ListOffsets under way: its response, and for each partition that must be looked
// up by time where its answer belongs.
type listOffsets struct {
	response *kmsg.ListOffsetsResponse
	topic    []int          // by partition of the job
	wanting  []errcode.Code // by partition of the job: what is answered if nothing is found

	starts  []record.Offset   // by partition of the job: the first local offset when it began
	local   *contract.Located // the job's result, once it has come
	lookups int               // in the object store, that have not ended
	remote  []remoteTime
}

// OnListOffsets answers from the ends; questions by time go to the disk, all in one job.
func (l *Leader) OnListOffsets(r *contract.Request) {
	req := r.Body.(*kmsg.ListOffsetsRequest)
	response := req.ResponseKind().(*kmsg.ListOffsetsResponse)
	read := &pendingRead{conn: r.Conn, correlation: r.Correlation, list: &listOffsets{response: response}}
	job := contract.Job{Kind: contract.JobLocate}
	mentions := countMentions(req)
	for i := range req.Topics {
		topic := kmsg.NewListOffsetsResponseTopic()
		topic.Topic = req.Topics[i].Topic
		for j := range req.Topics[i].Partitions {
			p := &req.Topics[i].Partitions[j]
			out := kmsg.NewListOffsetsResponseTopicPartition()
			out.Partition = p.Partition
			if mentions[partitionName{topic.Topic, p.Partition}] > 1 {
				out.ErrorCode = int16(errcode.InvalidRequest) // the client could not tell the results apart
			} else if rep := l.listOffset(topic.Topic, req, p, &out); rep != nil {
				read.list.topic = append(read.list.topic, i)
				wanting, limit := unready(rep, req.Version), consumerEnd(api.Isolation(req.IsolationLevel), rep)
				if req.ReplicaID == debuggingReplica {
					wanting, limit = errcode.None, rep.Ends.Written
				}
				read.list.wanting = append(read.list.wanting, wanting)
				read.places = append(read.places, j)
				read.generations = append(read.generations, rep.Generation)
				job.Locate = append(job.Locate, contract.LocatePartition{Stream: rep.ID, From: rep.Start,
					Limit: limit, ByTime: true, Timestamp: timeAsked(rep, p.Timestamp)})
				l.findRemoteTime(read, rep, req, timeAsked(rep, p.Timestamp))
			}
			topic.Partitions = append(topic.Partitions, out)
		}
		response.Topics = append(response.Topics, topic)
	}
	if len(job.Locate) == 0 {
		l.Answer(r, response)
		return
	}
	job.ID = contract.JobID(l.NewID())
	l.reads[job.ID] = read
	l.Effects.Jobs = append(l.Effects.Jobs, job)
}

// countMentions returns how often a request names each partition.
func countMentions(req *kmsg.ListOffsetsRequest) map[partitionName]int {
	mentions := map[partitionName]int{}
	for i := range req.Topics {
		for j := range req.Topics[i].Partitions {
			mentions[partitionName{req.Topics[i].Topic, req.Topics[i].Partitions[j].Partition}]++
		}
	}
	return mentions
}

// listOffset answers one partition, or returns the replica whose records must be looked up by time.
func (l *Leader) listOffset(topic string, req *kmsg.ListOffsetsRequest, p *kmsg.ListOffsetsRequestTopicPartition,
	out *kmsg.ListOffsetsResponseTopicPartition) *replica.Replica {
	version, isolation := req.Version, api.Isolation(req.IsolationLevel)
	if unsupportedTime(p.Timestamp, version) {
		out.ErrorCode = int16(errcode.UnsupportedVersion)
		return nil
	}
	rep, code := l.replica.ReplicaFor(topic, record.UUID{}, p.Partition)
	if code == errcode.None {
		code = listable(rep, p, version)
	}
	if req.ReplicaID == debuggingReplica && rep != nil && debuggable(rep, code) {
		return listLocalOffset(rep, p.Timestamp, out)
	}
	if code == errcode.None && p.Timestamp == latestOffset && req.ReplicaID < 0 && l.endMayBeStale(rep) {
		code = offsetNotAvailable(version)
	}
	if out.ErrorCode = int16(code); code != errcode.None {
		return nil
	}
	switch {
	case p.Timestamp == latestOffset:
		out.Offset = int64(latest(isolation, rep))
		out.LeaderEpoch = int32(rep.Assigned().LeaderEpoch)
	case p.Timestamp == earliestOffset:
		out.Offset = int64(rep.LogStart())
		out.LeaderEpoch = int32(rep.Epochs.At(rep.LogStart()))
	case p.Timestamp <= earliestLocal:
		tieredOffset(rep, p.Timestamp, out)
	case rep.LogStart() >= consumerEnd(isolation, rep):
		// No record has a time. The folder of a new partition may not be there yet: the disk must
		// not be asked
		out.ErrorCode = int16(unready(rep, version))
	case p.Timestamp == maxTimestamp:
		if timeAsked(rep, maxTimestamp) >= 0 {
			return rep
		} // no record has a timestamp, committed or not
	default:
		return rep
	}
	return nil
}

// debuggable reports whether a tool may list the offsets of a replica for which a consumer gets code.
func debuggable(rep *replica.Replica, code errcode.Code) bool {
	return code == errcode.None || code == errcode.OffsetNotAvailable || code == errcode.LeaderNotAvailable ||
		code == errcode.NotLeaderOrFollower && rep.Following() && !rep.Cutting()
}

// listLocalOffset is listOffset for a tool. Any replica answers from its whole log, committed or not.
func listLocalOffset(rep *replica.Replica, timestamp int64,
	out *kmsg.ListOffsetsResponseTopicPartition) *replica.Replica {
	switch {
	case timestamp == latestOffset:
		out.Offset, out.LeaderEpoch = int64(rep.Ends.Log), int32(rep.Assigned().LeaderEpoch)
	case timestamp == earliestOffset:
		out.Offset, out.LeaderEpoch = int64(rep.LogStart()), int32(rep.Epochs.At(rep.LogStart()))
	case timestamp <= earliestLocal:
		tieredOffset(rep, timestamp, out)
	case rep.LogStart() < rep.Ends.Written && timeAsked(rep, timestamp) >= 0:
		return rep
	}
	return nil
}

// latest is the end of what a consumer may read.
func latest(isolation api.Isolation, rep *replica.Replica) record.Offset {
	if isolation == api.ReadCommitted {
		return rep.LastStable()
	}
	return rep.HighWatermark()
}

// unsupportedTime reports whether a version does not know what a timestamp below 0 stands for: said
// before anything else, also of a partition that is not there.
func unsupportedTime(timestamp int64, version int16) bool {
	switch timestamp {
	case latestOffset, earliestOffset:
		return false
	case maxTimestamp:
		return version < 7
	case earliestLocal:
		return version < 8
	case latestTiered:
		return version < 9
	case pendingUpload:
		return version < 11
	}
	return timestamp < 0
}

// timeAsked returns the time to look for: of the largest timestamp, that of the first record which
// has it.
func timeAsked(r *replica.Replica, timestamp int64) record.UnixMillis {
	at := record.UnixMillis(timestamp)
	if timestamp == maxTimestamp {
		if at = record.NoTimestamp; r.LogStart() < r.Start {
			at = r.Pointer.MaxTimestamp
		}
		for _, s := range r.Segments() {
			at = max(at, s.MaxTimestamp)
		}
	}
	return at
}

func listable(rep *replica.Replica, p *kmsg.ListOffsetsRequestTopicPartition, version int16) errcode.Code {
	code := leads(rep, p.CurrentLeaderEpoch)
	if code == errcode.None && rep.Restoring {
		code = errcode.NotLeaderOrFollower
	}
	if code == errcode.None && p.Timestamp == latestOffset {
		code = unready(rep, version)
	}
	return code
}

// unready says that the high watermark may lag behind what was acknowledged, in a version's words.
// Then nobody knows the latest offset, nor that there is no record of a time; one that is found
// below it is the first.
func unready(rep *replica.Replica, version int16) errcode.Code {
	if rep.Ready() {
		return errcode.None
	}
	return offsetNotAvailable(version)
}

func offsetNotAvailable(version int16) errcode.Code {
	if version < 5 {
		return errcode.LeaderNotAvailable
	}
	return errcode.OffsetNotAvailable
}

// reportLostInLookups passes on the corruption that lookups by time have found, so that its repair starts.
func (l *Leader) reportLostInLookups(read *pendingRead, located *contract.Located) {
	for k := range located.Partitions {
		lost := located.Partitions[k].Lost
		if lost == nil {
			continue
		}
		topic := &read.list.response.Topics[read.list.topic[k]]
		rep, code := l.replica.ReplicaFor(topic.Topic, record.UUID{}, topic.Partitions[read.places[k]].Partition)
		if code == errcode.None && rep.Generation == read.generations[k] {
			l.unreadable = append(l.unreadable, Damage{rep, lost.From, lost})
		}
	}
}

// followsLostRange reports whether lost records directly precede the result of a lookup by time, or the high watermark
// if it has no result. They may have the requested time. The lookup does not meet them if they were the end of their
// segment, because that segment's highest timestamp then omits them.
func followsLostRange(rep *replica.Replica, found record.Offset) bool {
	if found == record.NoOffset {
		found = rep.HighWatermark()
	}
	return found > rep.LogStart() && rep.IsLost(found-1)
}

// finishListOffsets answers a ListOffsets whose times the disk has looked up.
func (l *Leader) finishListOffsets(read *pendingRead, located *contract.Located) {
	for k := range located.Partitions {
		topic := &read.list.response.Topics[read.list.topic[k]]
		out := &topic.Partitions[read.places[k]]
		rep, code := l.replica.ReplicaFor(topic.Topic, record.UUID{}, out.Partition)
		found, covered := read.list.timeResult(k, rep)
		switch {
		case code != errcode.None:
			out.ErrorCode = int16(code)
		case rep.Generation != read.generations[k], !covered,
			// Deleted meanwhile: what begins there now may be older than was asked for.
			found.Offset != record.NoOffset && found.Offset < rep.LogStart():
			out.ErrorCode = int16(errcode.NotLeaderOrFollower)
		case found.Err != errcode.None:
			out.ErrorCode = int16(found.Err)
		case followsLostRange(rep, found.Offset):
			out.ErrorCode = int16(errcode.CorruptMessage)
		case found.Offset == record.NoOffset && read.list.wanting[k] != errcode.None:
			out.ErrorCode = int16(read.list.wanting[k])
		default:
			out.Offset, out.Timestamp, out.LeaderEpoch = int64(found.Offset), int64(found.Timestamp), int32(found.Epoch)
		}
	}
	l.Reply(contract.Reply{Conn: read.conn, Correlation: read.correlation, Key: api.ListOffsets,
		Body: read.list.response})
}
