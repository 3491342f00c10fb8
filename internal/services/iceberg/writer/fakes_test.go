package writer

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"odradek/disk/object"
	"odradek/internal/services/iceberg/rows"
)

// testRecord is a committed record. Its timestamp identifies it.
type testRecord struct {
	rows.Record
	previous *testRecord // in its partition
	// unverifiable is set if the log has lost this offset in a truncation, and has then deleted it.
	unverifiable bool
}

type testPartition struct {
	slots []*testRecord // by offset; nil for markers, aborted records and compacted records
	start int64
	open  int64 // the offset of an open transaction, or -1
	epoch int32
	lost  map[int64][]*testRecord // by truncated offset
}

func (p *testPartition) describe() Partition {
	end := int64(len(p.slots))
	if p.open >= 0 {
		return Partition{p.start, p.open, end, p.epoch}
	}
	return Partition{p.start, end, end, p.epoch}
}

func (p *testPartition) deleteBelow(start int64) {
	for ; p.start < start; p.start++ {
		lost := p.lost[p.start]
		for _, r := range append(lost, p.slots[p.start]) {
			if r != nil && lost != nil {
				r.unverifiable = true
			}
		}
	}
}

func (p *testPartition) truncate(end int64) {
	for offset := end; offset < int64(len(p.slots)); offset++ {
		p.lost[offset] = append(p.lost[offset], p.slots[offset])
	}
	p.slots, p.start, p.open = slices.Clone(p.slots[:end]), min(p.start, end), -1
	p.epoch++
}

type testLog struct {
	id                     byte
	compacted              bool
	partitions             []*testPartition
	perPartition, perRound int64 // the offsets of one Read
	read                   int64
	beforeRead             func()
}

func (l *testLog) addPartitions(n int) {
	for range n {
		l.partitions = append(l.partitions, &testPartition{open: -1, lost: map[int64][]*testRecord{}})
	}
}

func (l *testLog) clone() *testLog {
	c := *l
	c.partitions = nil
	for _, p := range l.partitions {
		c.partitions = append(c.partitions, &testPartition{slices.Clone(p.slots), p.start, p.open, p.epoch, nil})
	}
	return &c
}

func (l *testLog) Describe(context.Context) (Topic, error) {
	topic := Topic{ID: [16]byte{l.id}, Compacted: l.compacted}
	for _, p := range l.partitions {
		topic.Partitions = append(topic.Partitions, p.describe())
	}
	return topic, nil
}

func (l *testLog) Read(_ context.Context, from []Position, each func(*rows.Record) error) ([]Position, error) {
	if l.beforeRead != nil {
		l.beforeRead()
	}
	next, budget := slices.Clone(from), l.perRound
	for i, at := range from {
		p := l.partitions[at.Partition]
		state := p.describe()
		if at.LeaderEpoch >= 0 && at.LeaderEpoch != p.epoch {
			return nil, ErrLeaderChanged
		}
		if at.Offset < state.Start || at.Offset > state.End {
			return nil, ErrOutOfRange
		}
		n := max(min(state.Stable-at.Offset, l.perPartition, budget), 0)
		for _, r := range p.slots[at.Offset : at.Offset+n] {
			if r == nil {
				continue
			}
			if err := each(&r.Record); err != nil {
				return nil, err
			}
		}
		next[i].Offset, budget, l.read = at.Offset+n, budget-n, l.read+n
	}
	return next, nil
}

var errInjected = errors.New("injected fault")

type outcome int

const (
	succeeds outcome = iota
	fails
	losesResponse
	arrivesLate
)

// faultyStore counts requests, and lets a test decide the outcome of each.
type faultyStore struct {
	object.Creator
	decide    func(verb, key string) outcome
	late      []func() error
	writes    int
	dataBytes int64
}

func (s *faultyStore) do(verb, key string, request func() error) error {
	result := succeeds
	if decide := s.decide; decide != nil {
		s.decide = nil // decide may run another writer
		result = decide(verb, key)
		s.decide = decide
	}
	switch result {
	case succeeds:
		return request()
	case losesResponse:
		_ = request()
	case arrivesLate:
		if verb != "GET" {
			s.late = append(s.late, request)
		}
	}
	return errInjected
}

func (s *faultyStore) deliver() {
	for _, request := range s.late {
		_ = request() // no caller waits for the result
	}
	s.late = nil
}

func (s *faultyStore) count(key string, body io.ReaderAt, size int64) io.ReaderAt {
	s.writes++
	if strings.HasSuffix(key, ".parquet") {
		s.dataBytes += size
	}
	data := make([]byte, size)
	_, _ = body.ReadAt(data, 0)
	return bytes.NewReader(data)
}

func (s *faultyStore) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	body = s.count(key, body, size)
	return s.do("PUT", key, func() error { return s.Creator.Put(ctx, key, body, size) })
}

func (s *faultyStore) Create(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	body = s.count(key, body, size)
	return s.do("CREATE", key, func() error { return s.Creator.Create(ctx, key, body, size) })
}

func (s *faultyStore) Delete(ctx context.Context, key string) error {
	return s.do("DELETE", key, func() error { return s.Creator.Delete(ctx, key) })
}

func (s *faultyStore) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	if err := s.do("GET", key, func() error { return nil }); err != nil {
		return dst, err
	}
	return s.Creator.Get(ctx, key, offset, length, dst)
}
