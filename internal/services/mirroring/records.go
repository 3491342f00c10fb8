package mirroring

import (
	"encoding/binary"
	"errors"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// compareWindowSize is the number of offsets that one comparison covers.
const compareWindowSize = 100

// The fetch sizes for comparing one window and for scanning a whole log.
const (
	windowBytes = 256 << 10
	scanBytes   = 4 << 20
)

// wholeBatches returns the valid batches at the start of fetched data, converting message formats v0 and v1 to v2. It
// returns an error only if the first batch is invalid.
func wholeBatches(side Side, p partition, data []byte, codec record.Codec) (batches []record.Batch, err error) {
	it, next := record.StoredBatches(data), record.Offset(0)
	for err == nil && it.Next() {
		b := it.Batch
		if b.Legacy {
			b, err = convertLegacyBatch(&b, codec)
		}
		if err == nil {
			err = mirror.CheckBatch(&b, next)
		}
		if err == nil {
			batches, next = append(batches, b), b.NextOffset()
		}
	}
	if err = errors.Join(err, it.Err()); err == nil || len(batches) > 0 {
		return batches, nil
	}
	return nil, undecodable(side, p, it.Batch.BaseOffset, err)
}

func undecodable(side Side, p partition, offset record.Offset, err error) error {
	return errorf(Failed, "%scannot read the batch at offset %d of %v: %v", [...]string{"", "source: "}[side],
		offset, p, err)
}

func convertLegacyBatch(legacy *record.Batch, codec record.Codec) (record.Batch, error) {
	if err := legacy.CheckCRC(); err != nil {
		return *legacy, err
	}
	data, err := record.Plain(legacy, codec.Decompress)
	if err != nil {
		return *legacy, err
	}
	return record.ParseHeader(data)
}

// digest is a fingerprint of one record or transaction marker. Its sum does not change when compaction rewrites the
// record's batch.
type digest struct {
	offset     record.Offset
	sum        uint64
	content    uint64        // like sum, but without the producer
	base       record.Offset // the base offset of the record's batch
	batchBytes int32

	key                    uint64
	time                   record.UnixMillis
	producer               record.ProducerID // NoProducer unless the record is transactional
	keyless, tombstone     bool
	marker, commit, resets bool
}

// appendDigests appends the digests of a batch's records within a span.
func appendDigests(dst []digest, b *record.Batch, within span, codec record.Codec) ([]digest, error) {
	if b.Count == 0 || b.NextOffset() <= within.start || b.BaseOffset >= within.end {
		return dst, nil
	}
	marker, _ := b.Marker()
	records := b.Records(codec, nil)
	for records.Next() {
		r := &records.Record
		d := digest{offset: b.BaseOffset + record.Offset(r.OffsetDelta), base: b.BaseOffset, key: xxhash.Sum64(r.Key),
			time: b.Timestamp(r), producer: record.NoProducer, keyless: r.Key == nil, tombstone: r.Value == nil,
			marker: b.Control(), commit: marker.Commit, resets: b.Resets(), batchBytes: b.Size}
		if d.offset < within.start || d.offset >= within.end {
			continue
		}
		if b.Attributes&record.AttrTransactional != 0 {
			d.producer = b.ProducerID
		}
		d.content = contentSum(d.time, r)
		var fields [5 * 8]byte
		attributes := b.Attributes & (record.AttrTransactional | record.AttrControl | record.AttrLogAppendTime)
		for i, n := range [...]int64{int64(d.content), int64(b.ProducerID), int64(b.ProducerEpoch),
			int64(b.BaseSequence), int64(attributes)} {
			binary.BigEndian.PutUint64(fields[8*i:], uint64(n))
		}
		d.sum = xxhash.Sum64(fields[:])
		dst = append(dst, d)
	}
	return dst, records.Err()
}

// contentSum is a fingerprint of what a consumer gets: a record's timestamp, key, value and headers.
func contentSum(timestamp record.UnixMillis, r *record.Record) uint64 {
	var h xxhash.Digest
	var scratch [8]byte
	number := func(n int64) { _, _ = h.Write(binary.BigEndian.AppendUint64(scratch[:0], uint64(n))) }
	field := func(data []byte) {
		if number(int64(len(data))); data == nil {
			number(-1)
		}
		_, _ = h.Write(data)
	}
	h.Reset()
	number(int64(timestamp))
	field(r.Key)
	field(r.Value)
	for _, header := range r.Headers {
		field(header.Key)
		field(header.Value)
	}
	return h.Sum64()
}

// newFetch returns a read_uncommitted Fetch request without a fetch session.
func newFetch(maxBytes, waitMs int32) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.SessionEpoch = -1, waitMs, 1, maxBytes, -1
	return req
}

// addFetch adds a partition to a request, and returns its entry.
func addFetch(req *kmsg.FetchRequest, p partition, id record.UUID, offset record.Offset,
	maxBytes int32) *kmsg.FetchRequestTopicPartition {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.topic {
		req.Topics = append(req.Topics, kmsg.FetchRequestTopic{Topic: p.topic, TopicID: id})
	}
	t, q := &req.Topics[len(req.Topics)-1], kmsg.NewFetchRequestTopicPartition()
	q.Partition, q.FetchOffset, q.PartitionMaxBytes = p.index, int64(offset), maxBytes
	t.Partitions = append(t.Partitions, q)
	return &t.Partitions[len(t.Partitions)-1]
}

func onlyPartition(resp kmsg.Response) (*kmsg.FetchResponseTopicPartition, errcode.Code) {
	r := resp.(*kmsg.FetchResponse)
	switch {
	case r.ErrorCode != 0:
		return nil, errcode.Code(r.ErrorCode)
	case len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1:
		return nil, errcode.LeaderNotAvailable
	}
	q := &r.Topics[0].Partitions[0]
	if q.ErrorCode == 0 && len(q.RecordBatches) == 0 { // a new leader is behind, or tiered records are still loading
		return nil, errcode.OffsetNotAvailable
	}
	return q, errcode.Code(q.ErrorCode)
}

// reader reads the batches in an offset range of one log.
type reader struct {
	s          *Session
	side       Side
	p          partition
	span             // the offsets that remain to be fetched
	fetchBytes int32 // the maximum size of one fetch

	fetches *int                  // counts requests; may be nil
	fetched func(bytes int) error // is called after each response, and can end the read; may be nil
	digests []digest
}

// fetch returns the next batches, or none at the end.
func (r *reader) fetch() ([]record.Batch, error) {
	if r.start >= r.end {
		return nil, nil
	}
	if r.fetches != nil {
		*r.fetches++
	}
	req := newFetch(r.fetchBytes, fetchWaitMs)
	addFetch(req, r.p, record.UUID{}, r.start, r.fetchBytes)
	resp, err := sendRequest[*kmsg.FetchResponse](r.s,
		call{side: r.side, to: proto.Leader(r.p.topic, r.p.index), req: req,
			version: fetchByName, retryCode: func(resp kmsg.Response) errcode.Code {
				_,
					c := onlyPartition(resp)
				return c
			}})
	if err != nil {
		return nil, err
	}
	q, code := onlyPartition(resp)
	if code != errcode.None {
		return nil, errorForCode(r.side, "Fetch", r.p, code, "")
	}
	if r.fetched != nil {
		if err := r.fetched(len(q.RecordBatches)); err != nil {
			return nil, err
		}
	}
	batches, err := wholeBatches(r.side, r.p, q.RecordBatches, r.s.Codec)
	if err == nil && (len(batches) == 0 || batches[len(batches)-1].NextOffset() <= r.start) {
		err = undecodable(r.side, r.p, r.start, record.ErrShort)
	}
	if err != nil {
		return nil, err
	}
	r.start = batches[len(batches)-1].NextOffset()
	return batches, nil
}

// each visits the batches that overlap the span, until visit returns false.
func (r *reader) each(visit func(*record.Batch) bool) error {
	for r.start < r.end {
		from := r.start
		batches, err := r.fetch()
		if err != nil {
			return err
		}
		for i := range batches {
			if b := &batches[i]; b.NextOffset() > from && b.BaseOffset < r.end && !visit(b) {
				return nil
			}
		}
	}
	return nil
}

// peek returns the digest of the next record, or nil at the end.
func (r *reader) peek() (*digest, error) {
	for len(r.digests) == 0 && r.start < r.end {
		within := r.span
		batches, err := r.fetch()
		if err != nil {
			return nil, err
		}
		for i := range batches {
			if r.digests, err = appendDigests(r.digests, &batches[i], within, r.s.Codec); err != nil {
				return nil, undecodable(r.side, r.p, batches[i].BaseOffset, err)
			}
		}
	}
	if len(r.digests) == 0 {
		return nil, nil
	}
	return &r.digests[0], nil
}

// mergeLogs calls visit for each offset at which either log has a record, until visit returns false. The digest of a
// log that has no record at that offset is nil.
func mergeLogs(local, source *reader, visit func(local, source *digest) bool) error {
	for {
		localRecord, err := local.peek()
		if err != nil {
			return err
		}
		sourceRecord, err := source.peek()
		switch {
		case err != nil || localRecord == nil && sourceRecord == nil:
			return err
		case localRecord != nil && sourceRecord != nil && localRecord.offset < sourceRecord.offset:
			sourceRecord = nil
		case localRecord != nil && sourceRecord != nil && localRecord.offset > sourceRecord.offset:
			localRecord = nil
		}
		if !visit(localRecord, sourceRecord) {
			return nil
		}
		if localRecord != nil {
			local.digests = local.digests[1:]
		}
		if sourceRecord != nil {
			source.digests = source.digests[1:]
		}
	}
}
