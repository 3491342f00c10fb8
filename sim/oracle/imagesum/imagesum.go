// Package imagesum hashes a metadata image, so that oracles can compare the images of different nodes.
package imagesum

import (
	"encoding/binary"
	"fmt"
	"reflect"

	"github.com/cespare/xxhash/v2"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// imageText tells an image in bytes by asking it for everything that clients and brokers ask it
// for. It does not go by Image.Records, from which snapshots are made: what these leave out must
// not be left out here, too.
type imageText []byte

// Hasher reuses its buffer. The zero value is ready to use.
type Hasher struct{ text []byte }

// Sum returns the hash of an image. Images that answer alike have the same one.
func (h *Hasher) Sum(img *image.Image) uint64 {
	b := imageText(h.text[:0])
	b.number(int64(img.NextProducerID()))
	for name, level := range img.Features() {
		b.string(name)
		b.number(int64(level))
	}
	for broker := range img.Brokers() {
		b.broker(broker)
	}
	for c := range img.Controllers() {
		b.number(int64(c.ControllerID))
		b.ids(c.IncarnationID)
		b.reachable(c.EndPoints, c.Features)
	}
	for t := range img.Topics() {
		b.string(t.Name)
		b.ids(t.ID)
		for i, p := range t.Partitions {
			b.partition(p)
			b.bounds(img.Bounds(stream.ID{Topic: t.ID, Partition: int32(i)}))
		}
	}
	for _, kind := range []image.ResourceType{image.ResourceTopic, image.ResourceBroker, image.ResourceGroup,
		image.ResourceClientMetrics} {
		for _, name := range img.Configured(kind) {
			b.string(name)
			for _, e := range img.Config(kind, name) {
				b.string(e.Name)
				b.string(e.Value)
			}
		}
	}
	for quota := range img.Quotas() {
		b.string(image.QuotaKey(quota.Entity))
		for _, v := range quota.Values {
			b.string(v.Key)
			b.number(int64(v.ValueBits))
		}
	}
	for acl := range img.ACLs() {
		b.fields(reflect.ValueOf(acl))
	}
	for user := range img.ScramCredentials() {
		b.fields(reflect.ValueOf(user))
	}
	for token := range img.Tokens() {
		b.fields(reflect.ValueOf(token))
	}
	b.tier(img)
	b.mirrors(img)
	h.text = b
	return xxhash.Sum64(b)
}

func (b *imageText) number(n int64) { *b = binary.AppendVarint(*b, n) }

func (b *imageText) string(s string) {
	b.number(int64(len(s)))
	*b = append(*b, s...)
}

func (b *imageText) bool(v bool) {
	if v {
		b.number(1)
	} else {
		b.number(0)
	}
}

func (b *imageText) ids(ids ...record.UUID) {
	b.number(int64(len(ids)))
	for i := range ids {
		*b = append(*b, ids[i][:]...)
	}
}

func (b *imageText) nodes(lists ...[]record.NodeID) {
	for _, list := range lists {
		b.number(int64(len(list)))
		for _, id := range list {
			b.number(int64(id))
		}
	}
}

// reachable tells where somebody listens and what it can do.
func (b *imageText) reachable(endpoints []image.Endpoint, features []image.FeatureRange) {
	b.number(int64(len(endpoints)))
	for _, e := range endpoints {
		b.string(e.Name)
		b.string(e.Host)
		b.number(int64(e.Port))
		b.number(int64(e.SecurityProtocol))
	}
	b.number(int64(len(features)))
	for _, f := range features {
		b.string(f.Name)
		b.number(int64(f.Min))
		b.number(int64(f.Max))
	}
}

func (b *imageText) broker(r *image.Broker) {
	b.number(int64(r.ID))
	b.number(r.Epoch)
	b.ids(r.Incarnation)
	b.reachable(r.Endpoints, r.Features)
	if b.bool(r.Rack != nil); r.Rack != nil {
		b.string(*r.Rack)
	}
	b.bool(r.Fenced)
	b.bool(r.InControlledShutdown)
	b.ids(r.LogDirs...)
	b.bool(r.CordonedLogDirs == nil)
	b.ids(r.CordonedLogDirs...)
}

func (b *imageText) partition(p *image.Partition) {
	b.nodes(p.Replicas, p.Isr, p.Removing, p.Adding, p.Elr, p.LastKnownElr, p.Unflushed)
	b.ids(p.Directories...)
	b.number(int64(p.Leader))
	b.number(int64(p.LeaderEpoch))
	b.number(int64(p.PartitionEpoch))
	b.number(int64(p.RecoveryState))
}

func (b *imageText) bounds(x stream.Bounds, found bool) {
	b.bool(found)
	for _, offset := range []record.Offset{x.Start, x.Tombstones, x.Surveyed} {
		b.number(int64(offset))
	}
	for _, a := range x.Late {
		b.number(int64(a.From))
		b.number(int64(a.To))
		b.number(int64(a.At))
	}
}

// tier adds the state of tiered storage and backup, if the cluster uses an object store.
func (b *imageText) tier(img *image.Image) {
	store, backup := img.TierStore(), img.Backup()
	if store.ID.IsZero() {
		return
	}
	b.fields(reflect.ValueOf(store))
	b.fields(reflect.ValueOf(backup))
	for t := range img.Tombstones() {
		b.fields(reflect.ValueOf(t))
	}
	for t := range img.Topics() {
		b.fields(reflect.ValueOf(img.Restoring(t.ID)))
		for i := range t.Partitions {
			b.fields(reflect.ValueOf(img.TierPointer(t.ID, int32(i))))
		}
	}
}

// fields adds every field of a value. The controller applies the records that it has built, and other nodes apply the
// decoded ones, so their hashes differ if the encoding loses a field.
func (b *imageText) fields(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if b.bool(v.IsNil()); !v.IsNil() {
			b.fields(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			b.fields(v.Field(i))
		}
	case reflect.Slice, reflect.Array:
		b.number(int64(v.Len()))
		for i := range v.Len() {
			b.fields(v.Index(i))
		}
	case reflect.String:
		b.string(v.String())
	case reflect.Bool:
		b.bool(v.Bool())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		b.number(int64(v.Uint()))
	default:
		b.number(v.Int())
	}
}

// mirrors adds the mirrors, and the mirror state of each topic that has one.
func (b *imageText) mirrors(img *image.Image) {
	for m := range img.Mirrors() {
		*b = fmt.Append(*b, *m)
	}
	for t := range img.Topics() {
		if state := img.Mirrored(t.ID); state != nil {
			*b = fmt.Append(*b, t.Name, *state)
		}
	}
}
