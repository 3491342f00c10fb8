package group

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
)

// Streams groups are served by Apache Kafka alone. In a directory of Kafka's their names stay
// theirs: with another group of the same name Kafka could not load what is stored.

// otherGroup is such a group: what kind it is, and the keys of its records.
type otherGroup struct {
	kind string // as Kafka names types
	keys [][]byte
}

const (
	streamsGroup = "streams"

	keyStreams       = 17 // its tombstone ends the group
	keyStreamsFirst  = 19
	keyStreamsTarget = 20
	keyStreamsLast   = 23
)

// otherKind is the type of groups that a kind of record is of; "": of none that is served
// elsewhere.
func otherKind(key int16) string {
	if key == keyStreams || key >= keyStreamsFirst && key <= keyStreamsLast {
		return streamsGroup
	}
	return ""
}

// replayOther takes note of what such a group has stored. What the records say does not matter.
func (s *Shard) replayOther(kind int16, key, value []byte) {
	id, _, err := records.ParseKey(key)
	if err != nil {
		return // no coordinator wrote it
	}
	g := s.groups[id]
	if value != nil {
		g = s.find(id)
		if g.other == nil || g.other.kind != otherKind(kind) {
			g.other = &otherGroup{kind: otherKind(kind)}
		}
		if i, found := slices.BinarySearchFunc(g.other.keys, key, compareOtherKeys); !found {
			g.other.keys = slices.Insert(g.other.keys, i, bytes.Clone(key))
		}
		return
	}
	if g == nil || g.other == nil || g.other.kind != otherKind(kind) {
		return
	}
	if i, found := slices.BinarySearchFunc(g.other.keys, key, compareOtherKeys); found {
		g.other.keys = slices.Delete(g.other.keys, i, i+1)
	}
	if kind == keyStreams || len(g.other.keys) == 0 {
		g.other = nil
		s.forget(g)
	}
}

// compareOtherKeys sorts keys as their tombstones are written: those of members first, and what the
// group itself is last.
func compareOtherKeys(a, b []byte) int {
	rank := func(key []byte) int {
		switch kind := int(binary.BigEndian.Uint16(key)); kind {
		case keyStreams:
			return 2
		case keyStreamsLast: // the topology, which Kafka forgets with the group
			return 3
		default:
			return -kind
		}
	}
	if c := rank(a) - rank(b); c != 0 {
		return c
	}
	return bytes.Compare(a, b)
}

// elsewhere is the type of a share group or a streams group. It is "" for classic and consumer groups.
func (g *group) elsewhere() string {
	switch {
	case g == nil || g.consumer != nil || g.metadata.known:
	case g.shared != nil:
		return shareType
	case g.other != nil:
		return g.other.kind
	}
	return ""
}

func (g *group) notConsumer() *refusal {
	return refuse(groupIDNotFound, "Group %s is not a consumer group.", g.id)
}

// checkOther refuses who wants offsets of a share group: it has none.
func (g *group) checkOther() errcode.Code {
	if g.elsewhere() == shareType {
		return groupIDNotFound
	}
	return errcode.None
}

func (o *otherGroup) tombstones() (pairs []coordinator.Pair) {
	for _, key := range o.keys {
		pairs = append(pairs, coordinator.Pair{Key: key})
	}
	return pairs
}

func (o *otherGroup) appendStored(dst []byte, id string) []byte {
	return fmt.Appendf(dst, "%s group %q: %q\n", o.kind, id, o.keys)
}
