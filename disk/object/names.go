package object

import (
	"fmt"
	"path"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
)

// Kind identifies the format of an object. These numbers are stored in objects, so add new kinds at the end.
type Kind uint8

// The kinds of objects.
const (
	KindSegment Kind = iota + 1
	KindManifest
	KindPage
	KindOwner
	KindConflict
	KindPack
	KindPart
	KindPoint
	KindCatalog
	KindFork
	KindDamage
)

var kindNames = [...]string{"?", "segment", "manifest", "page", "owner", "conflict", "pack", "part", "point", "catalog",
	"fork", "damage"}

// String returns the word with which the keys of this kind end.
func (k Kind) String() string {
	if int(k) >= len(kindNames) {
		return kindNames[0]
	}
	return kindNames[k]
}

// Name identifies a segment object, manifest or page within its partition.
type Name struct {
	Kind   Kind
	Epoch  record.Epoch // epoch of the leader that wrote it
	Number int64        // the base offset of a segment object, or else the sequence number of a pointer
	Random uint64
}

// ManifestName returns the name of the manifest that a pointer names.
func ManifestName(n tier.Name) Name { return Name{KindManifest, n.Epoch, n.Sequence, n.Random} }

// String returns the last part of the object's key.
func (n Name) String() string {
	if n.Kind == KindSegment {
		return fmt.Sprintf("%020d-%d-%016x.%s", n.Number, n.Epoch, n.Random, n.Kind)
	}
	return fmt.Sprintf("%d-%d-%016x.%s", n.Epoch, n.Number, n.Random, n.Kind)
}

// ParseName is the inverse of Name.String.
func ParseName(text string) (Name, bool) {
	stem, suffix, _ := strings.Cut(text, ".")
	fields := strings.Split(stem, "-")
	if len(fields) != 3 {
		return Name{}, false
	}
	n := Name{Kind: KindManifest}
	switch suffix {
	case KindSegment.String():
		n.Kind, fields[0], fields[1] = KindSegment, fields[1], fields[0]
	case KindPage.String():
		n.Kind = KindPage
	}
	// A malformed number fails the comparison.
	epoch, _ := strconv.ParseInt(fields[0], 10, 32)
	n.Epoch = record.Epoch(epoch)
	n.Number, _ = strconv.ParseInt(fields[1], 10, 64)
	n.Random, _ = strconv.ParseUint(fields[2], 16, 64)
	return n, n.String() == text
}

// Root is the part of a bucket that one cluster uses.
type Root struct {
	Prefix string // empty, or it ends with a slash
	Store  record.UUID
}

// Key returns the prefix of all keys of the cluster.
func (r Root) Key() string {
	if r.Prefix != "" && !strings.HasSuffix(r.Prefix, "/") {
		r.Prefix += "/"
	}
	return r.Prefix + r.Store.String() + "/"
}

// OwnerKey returns the key of the owner object.
func (r Root) OwnerKey() string { return r.Key() + KindOwner.String() }

// ConflictKey returns the key of the conflict object.
func (r Root) ConflictKey() string { return r.Key() + KindConflict.String() }

// TopicKey returns the prefix of a topic's keys.
func (r Root) TopicKey(topic record.UUID) string { return r.TopicsKey() + topic.String() + "/" }

// TopicsKey returns the prefix of the keys of all topics.
func (r Root) TopicsKey() string { return r.Key() + "topics/" }

// PointsKey returns the prefix of the keys of all restore points, packs and catalogs.
func (r Root) PointsKey() string { return r.Key() + "points/" }

// PointFolder returns the prefix of the keys that were written for a point.
func (r Root) PointFolder(number int64) string { return fmt.Sprintf("%s%020d/", r.PointsKey(), number) }

// PointKey returns the key of a point object.
func (r Root) PointKey(number int64) string { return r.PointFolder(number) + KindPoint.String() }

// PackKey returns the key of the object that has a pack's index.
func (r Root) PackKey(p tier.Pack) string {
	return fmt.Sprintf("%s%d-%016x.%s", r.PointFolder(p.Point), p.Broker, p.Random, KindPack)
}

// PartKey returns the key of a part of a large pack.
func (r Root) PartKey(p tier.Pack, part uint64) string {
	return fmt.Sprintf("%s%d-%016x-%016x.%s", r.PointFolder(p.Point), p.Broker, p.Random, part, KindPart)
}

// CatalogKey returns the key of a catalog.
func (r Root) CatalogKey(c CatalogRef) string {
	return fmt.Sprintf("%s%x.%s", r.PointFolder(c.Point), c.Hash[:8], KindCatalog)
}

// ForkKey returns the key of a fork marker. The marker records that the restore points from after+1 to last belong to a
// history that the cluster has abandoned. Both numbers are part of the key, so that a listing shows them.
func (r Root) ForkKey(after, last int64) string {
	return fmt.Sprintf("%s%d.%s", r.PointFolder(last), after, KindFork)
}

// DamageKey returns the key of the marker for a restore point that was stored although it lacks records.
func (r Root) DamageKey(number int64) string { return r.PointFolder(number) + KindDamage.String() }

// ParseForkKey returns the after argument with which ForkKey built the key.
func ParseForkKey(key string) (after int64, ok bool) {
	after, err := strconv.ParseInt(strings.TrimSuffix(path.Base(key), "."+KindFork.String()), 10, 64)
	return after, err == nil
}

// ParsePointKey returns the point number and the kind of an object below PointsKey.
func (r Root) ParsePointKey(key string) (number int64, kind Kind, ok bool) {
	rest, ok := strings.CutPrefix(key, r.PointsKey())
	digits, name, _ := strings.Cut(rest, "/")
	number, err := strconv.ParseInt(digits, 10, 64)
	if !ok || err != nil || len(digits) != 20 {
		return 0, 0, false
	}
	for kind = KindPack; kind <= KindDamage; kind++ {
		if name[strings.LastIndexByte(name, '.')+1:] == kind.String() && (kind != KindPoint || name == kind.String()) {
			return number, kind, true
		}
	}
	return 0, 0, false
}

// ParseKey returns the partition and the name of a segment object, manifest or page.
func (r Root) ParseKey(key string) (id stream.ID, name Name, ok bool) {
	fields := strings.Split(strings.TrimPrefix(key, r.Key()), "/")
	if len(fields) != 4 {
		return id, name, false
	}
	id.Topic, _ = record.ParseUUID(fields[1]) // a malformed field fails the comparison
	partition, _ := strconv.ParseInt(fields[2], 10, 32)
	id.Partition = int32(partition)
	name, ok = ParseName(fields[3])
	return id, name, ok && r.Partition(id).Key(name) == key
}

// Origin identifies a topic in a cluster's part of the bucket. In a manifest, the zero value means the manifest's own
// topic.
type Origin struct {
	Root
	Topic record.UUID
}

// Borrowed reports whether o names the source of a restore.
func (o Origin) Borrowed() bool { return o != Origin{} }

// Partition is the location of one partition's objects.
type Partition struct {
	Origin
	Index int32
}

// Partition returns the location of a partition's objects.
func (r Root) Partition(id stream.ID) Partition { return Partition{Origin{r, id.Topic}, id.Partition} }

// Folder returns the prefix of the partition's keys.
func (p Partition) Folder() string { return p.TopicKey(p.Topic) + strconv.Itoa(int(p.Index)) + "/" }

// Key returns the key of one of the partition's objects.
func (p Partition) Key(n Name) string { return p.Folder() + n.String() }

// At returns the partition that holds an object of p with the given source.
func (p Partition) At(source Origin) Partition {
	if source.Borrowed() {
		p.Origin = source
	}
	return p
}
