package contract

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/record"
)

// The connections of share partition leaders. Recordings store Lane values, so these come last.
const (
	LaneDeadLetters Lane = 254 // Produce requests to dead-letter topics
	LaneShare       Lane = 255 // requests to share coordinators
)

// Fetches reports whether followers fetch records on this connection.
func (l Lane) Fetches() bool { return l >= LaneFetch && l < LaneProbe }

// The log events of dead-letter topics.
const (
	NoteDeadLettersLost    NoteKind = "dead-letters-lost"
	NoteDeadLettersBlocked NoteKind = "dead-letters-blocked"
)

// DeadLetters is a job that builds one record batch for a dead-letter topic from records of a partition.
type DeadLetters struct {
	Group, Topic string
	Ranges       []DeadLetterRange // ascending
	LogStart     record.Offset     // records below it are deleted, even if a segment still has them
	Copy         bool              // copy each record's key, value and headers
	MaxBytes     int32             // limits the batch, and each source batch after decompression
	Timestamp    record.UnixMillis
}

// DeadLetterRange is the range of offsets from First up to, but not including, Next.
type DeadLetterRange struct {
	First, Next record.Offset
	Count       int16
	Message     string
}

// DeadLetterBatch is the result of a JobDeadLetters. The core must not base decisions on the content of Data, because
// recordings omit it.
type DeadLetterBatch struct {
	Err      errcode.Code  // KAFKA_STORAGE_ERROR, or MESSAGE_TOO_LARGE if not even the headers fit
	Next     record.Offset // the batch covers the requested offsets below Next
	Records  int32         // can be 0, because control records are skipped
	Uncopied int32         // the records whose source was deleted, corrupt or too large
	Keyless  bool          // at least one record in the batch has no key
	Data     []byte
}

func (j *Job) printShare(l *line) bool {
	if j.Kind != JobDeadLetters {
		return false
	}
	l.word("DeadLetters")
	l.num("job", int64(j.ID))
	l.stream(j.Stream)
	for _, r := range j.DeadLetters.Ranges {
		l.num("from", int64(r.First))
		l.num("to", int64(r.Next))
	}
	return true
}

func (d *Located) printShare(l *line) {
	if n := len(d.Batches); n > 0 {
		l.num("batches", int64(n))
		l.num("from", int64(d.Batches[0].Base))
		l.num("to", int64(d.Batches[n-1].Next))
	}
	if b := d.DeadLetters; b != nil {
		l.text("err", b.Err.String())
		l.num("dead-letters", int64(b.Records))
		l.num("to", int64(b.Next))
	}
}

// convertLocalProduce converts a Produce request that the node sends to itself. The node has built the request's only
// batch according to the topic's configuration, so the batch is not validated again.
func convertLocalProduce(req *kmsg.ProduceRequest) *api.ProduceRequest {
	topic := &req.Topics[0]
	data := bytes.Clone(topic.Partitions[0].Records) // the disk writes the base offset into it
	b, err := record.ParseHeader(data)
	if err != nil {
		panic("invariant: the node has built an invalid record batch: " + err.Error())
	}
	b.Data = data
	return &api.ProduceRequest{Acks: req.Acks, TimeoutMs: req.TimeoutMillis, Partitions: []api.ProducePartition{
		{Topic: topic.Topic, TopicID: topic.TopicID, Partition: topic.Partitions[0].Partition, Batch: b}}}
}

// convertLocalProduceResponse converts the response to a Produce request that the node has sent to itself.
func convertLocalProduceResponse(resp *api.ProduceResponse) kmsg.Response {
	p := &resp.Partitions[0]
	return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Topic: p.Topic,
		Partitions: []kmsg.ProduceResponseTopicPartition{
			{Partition: p.Partition, ErrorCode: int16(p.Err), BaseOffset: int64(p.BaseOffset)}}}}}
}
