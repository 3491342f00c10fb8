package httpproxy

import (
	"cmp"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

const (
	defaultWaitMillis, maxWaitMillis = 1000, 20_000
	defaultReadBytes, maxReadBytes   = 1 << 20, 4 << 20
	fetchVersion                     = 12 // the last version of Fetch with topic names
)

// isolationLevels has the value in a Fetch request for each value of the query parameter isolation_level.
var isolationLevels = map[string]int8{"read_uncommitted": 0, "read_committed": 1}

// readRequest holds the parameters of a read.
type readRequest struct {
	format                       format
	offset, waitMillis, maxBytes int64
	isolation                    int8
}

func parseRead(query url.Values, accept string) (r readRequest, err error) {
	number := func(name string, fallback, limit int64) int64 {
		if !query.Has(name) && fallback >= 0 {
			return fallback
		}
		n, bad := strconv.ParseUint(query.Get(name), 10, 63)
		if bad != nil {
			err = errorf(http.StatusBadRequest, "The query parameter %s must be a number from 0, not %.20q.", name,
				query.Get(name))
		}
		return min(int64(n), limit)
	}
	r.offset = number("offset", -1, math.MaxInt64)
	r.waitMillis = number("timeout", defaultWaitMillis, maxWaitMillis)
	r.maxBytes = max(number("max_bytes", defaultReadBytes, maxReadBytes), 1)
	level := cmp.Or(query.Get("isolation_level"), "read_committed")
	isolation, known := isolationLevels[level]
	if !known {
		return r, errorf(http.StatusBadRequest, "The query parameter isolation_level must be read_committed or "+
			"read_uncommitted, not %.20q.", level)
	}
	r.isolation = isolation
	for mediaType := range strings.SplitSeq(accept, ",") {
		if f, ok := formatOf(mediaType); ok && !strings.Contains(mediaType, v2ContentType) {
			r.format = f
			return r, err
		}
	}
	for _, generic := range []string{"*/*", "application/*", "application/json", v2ContentType} {
		if accept == "" || strings.Contains(accept, generic) {
			r.format = formatBinary
			return r, err
		}
	}
	return r, errorf(http.StatusNotAcceptable, "Set Accept to %s.", mediaTypes)
}

func (c *call) read() error {
	partition, badPartition := c.pathPartition()
	req, badQuery := parseRead(c.r.URL.Query(), c.r.Header.Get("Accept"))
	if err := cmp.Or(c.authorize(kmsg.ACLOperationRead), badPartition, badQuery); err != nil {
		return err
	}
	if schemaTypes[req.format] != "" && c.schemas == nil {
		return errNoRegistry
	}
	p := &page{call: c, readRequest: req, partition: *partition, records: []readRecord{}}
	if err := c.withSession(c.reads, p.fill); err != nil {
		return err
	}
	c.metrics.countRecords("read", len(p.records))
	c.respond(http.StatusOK, req.format.mediaType(), p.records)
	return nil
}

// fill fetches until the page has a record or the wait time has expired. It may need several fetches, because a fetch
// can return only transaction markers and aborted records, and the caller has no way to learn the offset after them.
func (p *page) fill() error {
	count, err := p.partitions(false)
	if err = cmp.Or(err, p.checkPartition(&p.partition, count)); err != nil {
		return err
	}
	deadline := time.Now().Add(time.Duration(p.waitMillis) * time.Millisecond)
	for {
		from := p.offset
		fetched, err := p.fetch(max(time.Until(deadline), 0))
		if err == nil && len(fetched.RecordBatches) > 0 {
			err = p.addBatches(fetched.RecordBatches, proto.NewAborts(fetched.AbortedTransactions))
		}
		if len(p.records) > 0 {
			return nil // the next request starts at the record that failed, if any
		}
		if err != nil || p.offset == from {
			return err
		}
	}
}

func (p *page) fetch(wait time.Duration) (*kmsg.FetchResponseTopicPartition, error) {
	req, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	partition.Partition, partition.FetchOffset, partition.PartitionMaxBytes = p.partition, p.offset, int32(p.maxBytes)
	req.MinBytes, req.MaxWaitMillis, req.IsolationLevel = 1, int32(wait.Milliseconds()), p.isolation
	req.Topics = []kmsg.FetchRequestTopic{{Topic: p.topic, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	result := func(r kmsg.Response) (*kmsg.FetchResponseTopicPartition, errcode.Code) {
		resp := r.(*kmsg.FetchResponse)
		if len(resp.Topics) == 0 || len(resp.Topics[0].Partitions) == 0 { // throttled by a quota
			return &kmsg.FetchResponseTopicPartition{}, errcode.Code(resp.ErrorCode)
		}
		return &resp.Topics[0].Partitions[0], errcode.Code(resp.Topics[0].Partitions[0].ErrorCode)
	}
	resp, err := p.session.client.Do(p.ctx, clientlib.Operation{Request: req, MaxVersion: fetchVersion,
		Target:  proto.Leader(p.topic, p.partition),
		Refused: func(r kmsg.Response) errcode.Code { _, code := result(r); return code }})
	if err != nil {
		return nil, err
	}
	switch fetched, code := result(resp); code {
	case errcode.None:
		return fetched, nil
	case errcode.OffsetOutOfRange:
		return nil, p.outOfRange()
	default:
		return nil, &proto.Error{Op: "Fetch", Topic: p.topic, Partition: p.partition, Code: code}
	}
}

// outOfRange returns an error that includes the valid offset range, because the API offers no other way to find it.
func (p *page) outOfRange() error {
	var bounds []int64
	for _, which := range []clientlib.OffsetSpec{clientlib.OffsetEarliest, clientlib.OffsetLatest} {
		found, err := p.session.client.Admin().Offsets(p.ctx, which, false,
			clientlib.TopicPartition{Topic: p.topic, Partition: p.partition})
		if err != nil {
			return err
		}
		bounds = append(bounds, found[0].Offset)
	}
	return errorf(codeRejected, "Offset %d is out of range; use an offset from %d to %d.", p.offset, bounds[0],
		bounds[1])
}
