package writer

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"odradek/core/image"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
)

// ProgressKey is the key of the progress in a snapshot's summary and in the table's properties.
const ProgressKey = "odradek.progress"

const progressVersion = 1

// Progress states which records a snapshot holds. docs/internals/object-formats.md describes its encoding.
type Progress struct {
	Version         int    `json:"version"`
	Topic           string `json:"topic"`
	TopicID         string `json:"topicId"`
	Generation      int32  `json:"generation"`
	Sequence        int64  `json:"sequence"` // of the snapshot that stored it
	SnapshotID      int64  `json:"snapshot"`
	CompleteThrough int64  `json:"completeThrough"`
	Rows            int64  `json:"rows"`
	BadRecords      int64  `json:"badRecords"`
	// DroppedThrough is the newest timestamp of the rows that the table's retention has dropped, or 0.
	DroppedThrough int64 `json:"droppedThrough,omitempty"`
	Compacted      bool  `json:"compacted,omitempty"` // the topic is or was compacted
	// ReplacedAt is the time of the last commit that removed files, or 0.
	ReplacedAt int64 `json:"replacedAt,omitempty"`
	// Edited is set once a writer's own files can hold the changes of another engine.
	Edited bool `json:"edited,omitempty"`
	// EditedBelow has, by partition, the next offset at the last time that another engine may have deleted or updated
	// rows. Its elements are never modified.
	EditedBelow []int64 `json:"editedBelow,omitempty"`
	// LatestOnly is set if the catalog shows only the latest snapshot.
	LatestOnly bool `json:"latestOnly,omitempty"`
	// Metadata is the position of the cluster's metadata log at the commit. Earlier releases omit it.
	Metadata   image.Mark `json:"metadata,omitzero"`
	Partitions Cursors    `json:"partitions"`
}

// Cursor is the progress of one partition.
type Cursor struct {
	Next  int64
	Last  int64  // the offset of the last committed record before Next, or -1
	Hash  uint64 // of that record
	First int64  // the offset from which the table has no gap
	Base  int64  // the offset at which the generation started
}

func cursorAt(offset int64) Cursor {
	return Cursor{Next: offset, Last: -1, First: offset, Base: offset}
}

// Cursors is indexed by partition. Its encoding is compact, because every snapshot repeats it.
type Cursors []Cursor

// MarshalText implements encoding.TextMarshaler.
func (cs Cursors) MarshalText() ([]byte, error) {
	var data []byte
	for _, c := range cs {
		for _, n := range []int64{c.Next, c.Next - c.Last - 1, c.First, c.Base - c.First} {
			data = binary.AppendUvarint(data, uint64(n))
		}
		data = binary.BigEndian.AppendUint64(data, c.Hash)
	}
	return base64.RawURLEncoding.AppendEncode(nil, data), nil
}

var errCursors = errors.New("the offsets are malformed")

// UnmarshalText implements encoding.TextUnmarshaler.
func (cs *Cursors) UnmarshalText(text []byte) error {
	data, err := base64.RawURLEncoding.AppendDecode(nil, text)
	for err == nil && len(data) > 0 {
		var n [4]int64
		for i := range n {
			value, size := binary.Uvarint(data)
			if size <= 0 || value > math.MaxInt64 {
				return errCursors
			}
			n[i], data = int64(value), data[size:]
		}
		if len(data) < 8 || n[1] > n[0] || n[3] > n[0]-n[2] {
			return errCursors
		}
		*cs = append(*cs, Cursor{Next: n[0], Last: n[0] - n[1] - 1, First: n[2], Base: n[2] + n[3],
			Hash: binary.BigEndian.Uint64(data)})
		data = data[8:]
	}
	return err
}

// ParseProgress decodes the value of ProgressKey.
func ParseProgress(text string) (*Progress, error) {
	p := &Progress{}
	err := json.Unmarshal([]byte(text), p)
	switch {
	case p.Version > progressVersion:
		return nil, fmt.Errorf("version %d needs a newer release of Odradek", p.Version)
	case err != nil:
		return nil, err
	case p.Version != progressVersion || p.TopicID == "" || p.Generation < 0 || len(p.Partitions) == 0:
		return nil, errors.New("a required field is missing")
	}
	return p, nil
}

func (p *Progress) encode() string {
	data, _ := json.Marshal(p) // no field can fail
	return string(data)
}

func (p *Progress) clone() *Progress {
	c := *p
	c.Partitions = slices.Clone(p.Partitions)
	return &c
}

func (p *Progress) noteDropped(timestamp int64) {
	p.DroppedThrough = max(p.DroppedThrough, timestamp, 1)
}

// mayHaveDropped reports whether the table's retention explains a missing row. A timestamp that overflows its column is
// null, so it does not keep its file from being dropped.
func (p *Progress) mayHaveDropped(r *rows.Record) bool {
	return p.DroppedThrough > 0 && (r.Timestamp <= p.DroppedThrough || r.Timestamp > math.MaxInt64/1000)
}

// nextOffsets returns the next offset of each partition.
func (p *Progress) nextOffsets() []int64 {
	offsets := make([]int64, len(p.Partitions))
	for i, c := range p.Partitions {
		offsets[i] = c.Next
	}
	return offsets
}

func encodeTopicID(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// findProgress returns the progress of the current snapshot, or an error that explains why there is none.
func findProgress(m *table.Metadata) (*Progress, error) {
	ancestors := m.Ancestors(m.Current)
	for _, s := range ancestors {
		if text, ok := s.Summary[ProgressKey]; ok {
			return ParseProgress(text)
		}
	}
	text, ok := m.Properties[ProgressKey]
	if !ok || len(ancestors) == 0 {
		return nil, errors.New("no snapshot has " + ProgressKey)
	}
	p, err := ParseProgress(text)
	if err != nil {
		return nil, err
	}
	// A rollback does not revert properties.
	oldest := ancestors[len(ancestors)-1]
	otherParent := oldest.Parent != nil && *oldest.Parent != p.SnapshotID &&
		(oldest.Sequence == p.Sequence+1 || isOwnSnapshot(m.UUID, *oldest.Parent))
	if oldest.Sequence <= p.Sequence || otherParent {
		return nil, errRolledBack
	}
	return p, nil
}

// snapshotID returns a positive ID whose low half is a checksum, which identifies an expired snapshot as a writer's.
func snapshotID(uuid string, random uint32) int64 {
	sum := xxhash.Sum64(binary.BigEndian.AppendUint32([]byte(uuid), random))
	return int64(random)<<31 | int64(sum>>33)
}

func isOwnSnapshot(uuid string, id int64) bool { return id == snapshotID(uuid, uint32(id>>31)) }

func hashRecord(r *rows.Record) uint64 { return xxhash.Sum64(appendHashed(nil, r)) }

// appendHashed appends the input of a record's hash. It covers the timestamp, key, value and headers, and distinguishes
// null from empty.
func appendHashed(dst []byte, r *rows.Record) []byte {
	dst = binary.BigEndian.AppendUint64(dst, uint64(r.Timestamp))
	dst = appendField(appendField(dst, r.Key), r.Value)
	for _, h := range r.Headers {
		dst = append(binary.BigEndian.AppendUint64(dst, uint64(len(h.Key))), h.Key...)
		dst = appendField(dst, h.Value)
	}
	return dst
}

func appendField(dst, data []byte) []byte {
	if data == nil {
		return binary.BigEndian.AppendUint64(dst, math.MaxUint64)
	}
	return append(binary.BigEndian.AppendUint64(dst, uint64(len(data))), data...)
}
