package tiercheck

import (
	"context"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/memstore"
)

// Objects checks what the cluster deletes from the store, and what it leaves there.
type Objects struct {
	// CorruptLog reports whether a fault has corrupted a replica, which then cannot vouch for an object.
	CorruptLog func(topic string, partition int32) bool

	*Checker
	store  *memstore.Store
	bucket *object.Bucket
	prefix string
	// removed are the keys of the objects that the simulator has removed or corrupted.
	removed map[string]bool
	skipped []skippedRange
	damages []damage
	readers map[string][]record.NodeID // the nodes that have read each key
	decoded map[string]decodedObject   // the decoded batches of each key
	inPacks map[int64]packedRanges     // the offsets in the packs of each unexpired restore point
	// newestPacks holds the keys of the packs and pack parts that a restore of the newest restore point reads.
	newestPacks map[string]bool
	// requiredCache caches the objects that each manifest requires, by the manifest's key.
	requiredCache map[string][]requiredObject
}

// requiredObject is an object that a manifest refers to. Range is set only for a segment object.
type requiredObject struct {
	key string
	object.Range
}

// NewObjects returns the oracle of a store.
func NewObjects(c *Checker, store *memstore.Store, prefix string, keys object.Keyring) *Objects {
	return &Objects{Checker: c, store: store, bucket: object.NewBucket(store, keys), prefix: prefix,
		removed: map[string]bool{}, requiredCache: map[string][]requiredObject{}, readers: map[string][]record.NodeID{},
		decoded: map[string]decodedObject{}, inPacks: map[int64]packedRanges{}}
}

// Root returns the cluster's part of the store.
func (o *Objects) Root() object.Root {
	return object.Root{Prefix: o.prefix, Store: o.Image.TierStore().ID}
}

// Removed reports whether the simulator has removed or corrupted any object, or a batch before its upload.
func (o *Objects) Removed() bool { return len(o.removed) > 0 || len(o.skipped) > 0 }

// requiredObjects returns a pointer's manifest, followed by the objects that the manifest refers to. ok is false if the
// manifest cannot be read.
func (o *Objects) requiredObjects(id stream.ID, pointer *tier.Pointer) (list []requiredObject, ok bool) {
	if pointer.Manifest == (tier.Name{}) {
		return nil, true
	}
	part := o.Root().Partition(id)
	key := part.Key(object.ManifestName(pointer.Manifest))
	if list, ok = o.requiredCache[key]; ok {
		return list, true
	}
	list = []requiredObject{{key: key}}
	x, err := o.bucket.Index(context.Background(), part, pointer)
	if err != nil {
		return list, false
	}
	var entries []object.Entry
	for i := range x.Pages {
		page, err := x.Page(context.Background(), &x.Pages[i])
		if list = append(list, requiredObject{key: x.PageKey(&x.Pages[i])}); err != nil {
			return list, false
		}
		entries = append(entries, page...)
	}
	for _, e := range append(entries, x.Entries...) {
		list = append(list, requiredObject{part.At(e.Source).Key(e.Name()), e.Range()})
	}
	o.requiredCache[key] = list
	return list, true
}

// pointers yields the committed pointers of all partitions.
func (o *Objects) pointers(yield func(stream.ID, *tier.Pointer) bool) {
	for t := range o.Image.Topics() {
		for i := range t.Partitions {
			p := o.Image.TierPointer(t.ID, int32(i))
			if p.Sequence > 0 && !yield(stream.ID{Topic: t.ID, Partition: int32(i)}, &p) {
				return
			}
		}
	}
}

// CheckDelete is called before the cluster deletes an object (oracle O3).
func (o *Objects) CheckDelete(key string) {
	if !strings.HasPrefix(key, o.Root().Key()) {
		o.run.Broken("O3", "the cluster has deleted "+key+", which belongs to another cluster")
	}
	for id, p := range o.pointers {
		list, _ := o.requiredObjects(id, p)
		if slices.ContainsFunc(list,
			func(n requiredObject) bool { return n.key == key && (n.To == 0 || n.To > p.LogStart) }) {
			o.run.Broken("O3", "the cluster has deleted "+key+", which the committed manifest of "+id.String()+" needs")
		}
	}
}

// CheckPointers verifies that the objects of all committed manifests exist (oracle O3).
func (o *Objects) CheckPointers() {
	for id, p := range o.pointers {
		list, _ := o.requiredObjects(id, p)
		for _, n := range list {
			if _, exists := o.store.Bytes(n.key); !exists && !o.removed[n.key] && (n.To == 0 || n.To > p.LogStart) {
				o.run.Broken("O3", "the committed manifest of "+id.String()+" needs "+n.key+", which does not exist")
			}
		}
	}
}
