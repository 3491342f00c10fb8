package jobs

import (
	"errors"
	"slices"

	"odradek/core/contract"
	"odradek/disk/object"
)

// A job that reads many objects ends after this many objects or bytes, so that the core can limit its rate.
const (
	objectsPerJob = 64
	bytesPerJob   = 64 << 20
)

// scrub reads and verifies segment objects. It skips those that are known to be damaged, because every audit reads
// them.
func (t *task) scrub() error {
	index, err := t.index()
	if err != nil {
		return err
	}
	entries, err := index.From(t.ctx, max(t.job.Offset, t.job.Pointer.LogStart))
	if t.result.Offset = t.job.Pointer.End; err != nil {
		return err
	}
	for i := 0; i < min(len(entries), objectsPerJob) && t.result.Bytes < t.Limits.Bytes(bytesPerJob); i++ {
		e := &entries[i]
		if t.result.Offset = e.End; index.Intact(e.Range()) != nil {
			continue
		}
		if err := t.bucket.Check(t.ctx, t.partition, e, true); err != nil {
			return err
		}
		t.result.Bytes += e.Size
	}
	return nil
}

// countKeys counts objects by encryption key. It reads the object headers for one page of the listing.
func (t *task) countKeys() error {
	page, more, err := t.Store.List(t.ctx, t.root.Key(), t.job.Cursor, false)
	for i := 0; err == nil && i < len(page); i++ {
		var data []byte
		if data, err = t.Store.Get(t.ctx, page[i].Key, 0, object.HeaderSize, nil); errors.Is(err, object.ErrNotFound) {
			err = nil // it has just expired
		} else if id, ok := object.KeyOf(data); ok && (id != 0 || page[i].Key != t.root.OwnerKey()) {
			t.result.Keys = addKey(t.result.Keys, id)
		}
		if more {
			t.result.Cursor = page[i].Key
		}
	}
	return err
}

func addKey(keys []contract.KeyUse, id uint64) []contract.KeyUse {
	i := slices.IndexFunc(keys, func(k contract.KeyUse) bool { return k.ID == id })
	if i < 0 {
		i, keys = len(keys), append(keys, contract.KeyUse{ID: id})
	}
	keys[i].Objects++
	return keys
}
