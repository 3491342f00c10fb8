package tiercheck

import (
	"context"
	"fmt"
	"slices"

	"odradek/core/record"
	"odradek/disk/object"
	"odradek/disk/object/memstore"
	"odradek/sim/mark"
)

// CheckDelete is called before the cluster deletes an object. now is the true time, which no node's clock affects.
func (p *Points) CheckDelete(key string, now record.UnixMillis) {
	p.deletions++
	number, kind, ok := p.Root().ParsePointKey(key)
	if !ok || kind != object.KindPoint {
		return
	}
	if at := slices.IndexFunc(p.Stored, func(x *Point) bool { return x.Number == number }); at >= 0 {
		p.Stored[at].Expired = true
		p.run.Reach(mark.PointExpired)
	}
	p.checkExpiry(number, now)
}

// CheckDeleteAfterRestore is like CheckDelete, for a cluster that was restored from older disks. The original cluster's
// newest restore points count as replaced at the time when the restored cluster starts.
func (p *Points) CheckDeleteAfterRestore(h RestoredCluster, key string) {
	if number, kind, ok := p.Root().ParsePointKey(key); ok && kind == object.KindPoint && h.Now() < h.BackupUntil {
		p.checkExpiry(number, h.Now())
	}
}

// checkExpiry verifies that a restore point is deleted only if a newer one replaced it at least backup.retention.ms ago
// (oracle O8). A partial restore point replaces earlier ones only as long as no complete one exists.
func (p *Points) checkExpiry(number int64, now record.UnixMillis) {
	complete := false
	for _, x := range p.Stored {
		replaces := x.Number > number && (!x.Partial || !complete)
		if complete = complete || !x.Partial; !replaces {
			continue
		}
		if age := int64(now - x.storedAt); age < p.retentionMs {
			p.run.Broken("O8", fmt.Sprintf("the cluster deletes point %d, but its successor %d was stored only %d ms "+
				"ago", number, x.Number, age))
		}
		return
	}
	p.run.Broken("O8", fmt.Sprintf("the cluster deletes point %d, which no complete point has replaced", number))
}

// CheckOverwrite is called before a cluster writes an object. Only the retry of a request may replace a restore point
// (oracle O8).
func (p *Points) CheckOverwrite(store *memstore.Store, key string, data []byte) {
	number, kind, ok := p.Root().ParsePointKey(key)
	if _, exists := store.Bytes(key); !ok || kind != object.KindPoint || !exists {
		return
	}
	bucket := &object.Bucket{Store: store, Keys: p.bucket.Keys}
	old, _, err := object.Fetch[object.Point](context.Background(), bucket, key)
	if err != nil {
		return // a fault has destroyed it
	}
	var next object.Point
	if _, err := p.bucket.Keys.OpenTail(slices.Clone(data), &next); err != nil || next.Stored != old.Stored ||
		next.Catalog != old.Catalog || !slices.EqualFunc(next.Cuts, old.Cuts, func(a, b object.PointCut) bool {
		return a.Cut == b.Cut && a.Pack == b.Pack
	}) {
		p.run.Broken("O8", fmt.Sprintf("point %d is overwritten with another state", number))
	}
}

// FindUnexpiredPoint returns the key of an existing restore point whose number is less than below, or "" if there is
// none.
func (p *Points) FindUnexpiredPoint(below int64) string {
	for _, key := range p.store.Keys() {
		if number, kind, ok := p.Root().ParsePointKey(key); ok && kind == object.KindPoint && number < below {
			return key
		}
	}
	return ""
}
