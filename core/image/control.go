package image

import (
	"fmt"

	"odradek/core/base/coder"
	"odradek/core/record"
)

// Control is the value of a control record of the metadata log: a pointer to one of the structs
// below. Every one is written and read as schema version 0, whatever its own version field says, as
// Kafka 4.2 does.
type Control interface {
	ControlType() record.ControlType
	code(c *coder.Coder)
}

// LeaderChange is the first record of a leader's epoch.
type LeaderChange struct {
	Leader   record.NodeID
	Voters   []record.NodeID
	Granting []record.NodeID // those who voted for the leader
}

// ControlType returns ControlLeaderChange.
func (*LeaderChange) ControlType() record.ControlType { return record.ControlLeaderChange }

func (l *LeaderChange) code(c *coder.Coder) {
	coder.Int32(c, &l.Leader)
	coder.Array(c, &l.Voters, 5, codeVoterID)
	coder.Array(c, &l.Granting, 5, codeVoterID)
	c.End()
}

func codeVoterID(c *coder.Coder, id *record.NodeID) { coder.Int32(c, id); c.End() }

// SnapshotHeader begins a snapshot.
type SnapshotHeader struct {
	LastContainedTimestamp record.UnixMillis // append time of the last batch that the snapshot covers
	// Lineage is nil in the snapshots of Apache Kafka and of earlier releases, which skip its tagged field.
	Lineage *Lineage
}

// ControlType returns ControlSnapshotHeader.
func (*SnapshotHeader) ControlType() record.ControlType { return record.ControlSnapshotHeader }

func (h *SnapshotHeader) code(c *coder.Coder) {
	coder.Int64(c, &h.LastContainedTimestamp)
	c.TagsAndOwn(0, func(uint32) bool {
		if c.Reading() {
			h.Lineage = &Lineage{}
		}
		if c.OmitIf(h.Lineage == nil); h.Lineage != nil {
			h.Lineage.code(c)
		}
		return true
	})
}

// SnapshotFooter ends a snapshot.
type SnapshotFooter struct{}

// ControlType returns ControlSnapshotFooter.
func (*SnapshotFooter) ControlType() record.ControlType { return record.ControlSnapshotFooter }

func (*SnapshotFooter) code(c *coder.Coder) { c.End() }

// KRaftVersion sets the level of the feature kraft.version.
type KRaftVersion struct{ Level int16 }

// ControlType returns ControlKRaftVersion.
func (*KRaftVersion) ControlType() record.ControlType { return record.ControlKRaftVersion }

func (k *KRaftVersion) code(c *coder.Coder) { c.Int16(&k.Level); c.End() }

// Voters is the whole voter set.
type Voters struct{ Voters []Voter }

// Voter is one voter of the metadata quorum.
type Voter struct {
	ID          record.NodeID
	DirectoryID record.UUID // directory.id of its metadata directory
	Endpoints   []VoterEndpoint
	Min, Max    int16 // levels of kraft.version that it can run
}

// VoterEndpoint is a controller listener.
type VoterEndpoint struct {
	Name string
	Host string
	Port uint16
}

// ControlType returns ControlVoters.
func (*Voters) ControlType() record.ControlType { return record.ControlVoters }

func (v *Voters) code(c *coder.Coder) {
	coder.Array(c, &v.Voters, 27, codeVoter)
	c.End()
}

func codeVoter(c *coder.Coder, v *Voter) {
	coder.Int32(c, &v.ID)
	c.UUID(&v.DirectoryID)
	coder.Array(c, &v.Endpoints, 5, codeVoterEndpoint)
	c.Int16(&v.Min)
	c.Int16(&v.Max)
	c.End() // of the struct KRaftVersionFeature
	c.End()
}

func codeVoterEndpoint(c *coder.Coder, e *VoterEndpoint) {
	c.String(&e.Name)
	c.String(&e.Host)
	c.Uint16(&e.Port)
	c.End()
}

// AppendControl appends the value of a control record; its key is record.AppendControlKey.
func AppendControl(dst []byte, r Control) ([]byte, error) {
	c := format.Writer(append(dst, 0, 0))
	r.code(c)
	if c.Err() != nil {
		return dst, c.Err()
	}
	return c.Written(), nil
}

// ParseControl reads the value of a control record of the given type. Errors: ErrUnknown for a type that the metadata log does not
// have, ErrMalformed.
func ParseControl(t record.ControlType, value []byte) (Control, error) {
	var r Control
	switch t {
	case record.ControlLeaderChange:
		r = &LeaderChange{}
	case record.ControlSnapshotHeader:
		r = &SnapshotHeader{}
	case record.ControlSnapshotFooter:
		r = &SnapshotFooter{}
	case record.ControlKRaftVersion:
		r = &KRaftVersion{}
	case record.ControlVoters:
		r = &Voters{}
	default:
		return nil, fmt.Errorf("%w: control type %d", ErrUnknown, t)
	}
	c := format.Reader(value)
	var version int16
	c.Int16(&version)
	r.code(c)
	if err := c.Finish(); err != nil {
		return nil, fmt.Errorf("control type %d: %w", t, err)
	}
	return r, nil
}
