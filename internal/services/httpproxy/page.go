package httpproxy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"odradek/clientlib/proto"
	"odradek/clientlib/schema"
	"odradek/core/record"
)

const (
	// maxDecoders limits the number of batches that are decompressed concurrently. Each can take up to 100 MiB.
	maxDecoders = 4
	// itemOverhead is the number of bytes that a record or header counts towards max_bytes, in addition to its data.
	itemOverhead = 64
)

// page collects the records of one response. Its offset is that of the next record to add.
type page struct {
	*call
	readRequest
	partition int32
	records   []readRecord
	size      int64
}

type readRecord struct {
	Topic     string          `json:"topic"`
	Key       json.RawMessage `json:"key"`
	Value     json.RawMessage `json:"value"`
	Partition int32           `json:"partition"`
	Offset    int64           `json:"offset"`
	Timestamp int64           `json:"timestamp"`
	Headers   []header        `json:"headers,omitempty"`
}

// addBatches adds fetched records until the page is full.
func (p *page) addBatches(data []byte, aborts proto.Aborts) error {
	if err := p.acquire(p.decoders); err != nil {
		return err
	}
	defer p.decoders.Release(p.caller.Principal.Name)
	batches := record.StoredBatches(data)
	for batches.Next() {
		b := &batches.Batch
		if err := b.CheckCRC(); err != nil {
			return errorf(codeKafka, "The batch at offset %d is corrupt: %v.", b.BaseOffset, err)
		}
		if !aborts.Skips(b) && !b.Control() && b.Count > 0 {
			if err := p.addBatch(b); err != nil || p.size >= p.maxBytes {
				return err
			}
		}
		p.offset = max(p.offset, int64(b.NextOffset()))
	}
	return batches.Err()
}

func (p *page) addBatch(b *record.Batch) error {
	records := b.Records(&p.codec, nil)
	for p.size < p.maxBytes && records.Next() {
		r := &records.Record
		out := readRecord{Topic: p.topic, Partition: p.partition, Offset: int64(b.BaseOffset) + int64(r.OffsetDelta),
			Timestamp: int64(b.Timestamp(r))}
		if out.Offset < p.offset {
			continue
		}
		if err := p.convert(r, &out); err != nil {
			return fmt.Errorf("cannot return the record at offset %d: %w", out.Offset, err)
		}
		p.records = append(p.records, out)
	}
	return records.Err()
}

func (p *page) convert(r *record.Record, out *readRecord) error {
	size := itemOverhead
	var keyHeader, valueHeader []byte
	for _, h := range r.Headers {
		size += itemOverhead + len(h.Key) + len(h.Value)
		switch string(h.Key) {
		case schema.KeyHeader:
			keyHeader = h.Value
		case schema.ValueHeader:
			valueHeader = h.Value
		}
	}
	if size+len(r.Key)+len(r.Value) > maxEncodedBytes {
		return errorf(codeConversion, "it is larger than %d bytes; read it with a Kafka client", maxEncodedBytes)
	}
	for _, h := range r.Headers {
		out.Headers = append(out.Headers, header{string(h.Key), bytes.Clone(h.Value)})
	}
	var keyErr, valueErr error
	out.Key, keyErr = p.embed(r.Key, keyHeader, "-key")
	if errors.Is(keyErr, errOtherFormat) && utf8.Valid(r.Key) { // plain text keys are common in every format
		out.Key, keyErr = json.Marshal(string(r.Key))
	}
	out.Value, valueErr = p.embed(r.Value, valueHeader, "-value")
	p.size += int64(size + len(out.Key) + len(out.Value))
	return cmp.Or(keyErr, valueErr, p.ctx.Err())
}

var errOtherFormat = errorf(codeConversion, "it is not in the requested format; skip it, or set Accept to %s",
	formatBinary.mediaType())

// embed converts a key or value to JSON. The result does not alias the batch.
func (p *page) embed(data, idHeader []byte, subjectSuffix string) (json.RawMessage, error) {
	switch {
	case data == nil || p.format == formatBinary:
		return json.Marshal(data)
	case p.format == formatJSON && json.Valid(data) && utf8.Valid(data):
		return bytes.Clone(data), nil
	}
	frame, err := schema.ParseFrame(data, idHeader)
	if err != nil || p.format == formatJSON {
		return nil, errOtherFormat
	}
	parsed, err := p.parsedSchema(frame, p.topic+subjectSuffix)
	if err == nil {
		data, err = frame.Decode(parsed)
	}
	if err != nil {
		return nil, p.withCodeUnlessTransient(err, codeConversion)
	}
	return data, nil
}
