package tiercheck

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/object/memstore"
	"odradek/sim/oracle"
)

// batchID identifies a batch. Two histories of a log can have the same offsets and leader epochs, so it includes the
// checksum, unless compaction can change that.
type batchID struct {
	stream     stream.ID
	base, next record.Offset
	epoch      record.Epoch
	crc        uint32
}

func (c *Checker) idOf(id stream.ID, b *record.Batch) batchID {
	x := batchID{id, b.BaseOffset, b.NextOffset(), b.LeaderEpoch, b.CRC}
	if l := c.byID[id]; l != nil && l.compacted {
		x.crc = 0
	}
	return x
}

func (c *Checker) appendIDs(list []batchID, id stream.ID, data []byte) []batchID {
	for it := record.Batches(data); it.Next(); {
		if it.Batch.Count > 0 {
			list = append(list, c.idOf(id, &it.Batch))
		}
	}
	return list
}

// decodedObject caches the batches of one version of an object.
type decodedObject struct {
	data    *byte
	batches []batchID
}

// batchesIn returns the batches that a segment object, a pack or a part of a pack currently contains. It omits corrupt
// chunks. The batches of a part are also returned for its pack, because they cannot be read without the pack's index.
func (o *Objects) batchesIn(store *memstore.Store, key string) []batchID {
	data, _ := store.Bytes(key)
	if len(data) == 0 {
		return nil
	}
	bucket, isPack := &object.Bucket{Store: store, Keys: o.bucket.Keys}, strings.HasSuffix(key, ".pack")
	if d := o.decoded[key]; d.data == &data[0] {
		return d.batches
	}
	var list []batchID
	switch id, name, ok := o.Root().ParseKey(key); {
	case ok && name.Kind == object.KindSegment:
		if x, err := object.Probe[object.Footer](context.Background(), bucket, key); err == nil {
			list = o.appendChunks(nil, id, bucket, key, x.Envelope, x.Footer.Chunks)
		}
	case isPack || strings.HasSuffix(key, ".part"):
		var hasParts bool
		if list, hasParts = o.batchesInPack(bucket, key); hasParts {
			return list // the result depends on several objects, so it is not cached
		}
	}
	o.decoded[key] = decodedObject{&data[0], list}
	return list
}

// packOf returns the key of the pack that holds the index of a part. For any other object, it returns the key
// unchanged.
func packOf(key string) string {
	if !strings.HasSuffix(key, ".part") {
		return key
	}
	return key[:strings.LastIndexByte(key, '-')] + ".pack"
}

// isPack reports whether a key names a pack or a part of one.
func isPack(key string) bool { return strings.HasSuffix(packOf(key), ".pack") }

func (o *Objects) batchesInPack(bucket *object.Bucket, key string) (list []batchID, hasParts bool) {
	index := packOf(key)
	x, err := object.Probe[object.Pack](context.Background(), bucket, index)
	if err != nil {
		return nil, key != index
	}
	for _, cut := range x.Footer.Cuts {
		for _, run := range cut.Runs {
			at, envelope := index, x.Envelope
			if run.Part > 0 {
				part := &x.Footer.Parts[run.Part-1]
				at = partKey(index, part.ID)
				if envelope, err = bucket.Keys.Envelope(part.Header); err != nil {
					panic("invariant: " + err.Error())
				}
			}
			if key == index || key == at {
				list = o.appendChunks(list, cut.Stream, bucket, at, envelope, run.Chunks)
			}
		}
	}
	return list, len(x.Footer.Parts) > 0
}

func partKey(pack string, id uint64) string {
	return fmt.Sprintf("%s-%016x.part", strings.TrimSuffix(pack, ".pack"), id)
}

func (o *Objects) appendChunks(list []batchID, id stream.ID, bucket *object.Bucket, key string, e *object.Envelope,
	chunks []object.Chunk) []batchID {
	for i := range chunks {
		if data, err := bucket.Chunk(context.Background(), key, e, &chunks[i], object.Range{}, nil); err == nil {
			list = o.appendIDs(list, id, data)
		}
	}
	return list
}

// dropBatchesOnDisk removes from list the batches that exist in a segment file on one of the disks, now or after
// recovery.
func (c *Checker) dropBatchesOnDisk(list []batchID, l *Log, disks []*oracle.Disk) []batchID {
	for i := 0; i < len(disks) && len(list) > 0; i++ {
		dir := disks[i].FolderOf(fmt.Sprintf("%s-%d", l.Topic, l.ID.Partition))
		names, _ := disks[i].Names(dir)
		var local []batchID
		for _, file := range oracle.LogFiles(dir, names) {
			data, _ := disks[i].Peek(file)
			local = c.appendIDs(c.appendIDs(local, l.ID, data), l.ID, disks[i].DurableLog(file))
		}
		list = dropBatches(list, local)
	}
	return list
}

// dropBatches removes the batches in others from list.
func dropBatches(list, others []batchID) []batchID {
	return slices.DeleteFunc(list, func(b batchID) bool { return slices.Contains(others, b) })
}
