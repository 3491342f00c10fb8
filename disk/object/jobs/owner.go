package jobs

import (
	"bytes"
	"errors"
	"path"
	"strconv"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// checkOwner reads the owner token. It also reports whether the conflict object exists, even if this broker cannot
// decrypt it.
func (t *task) checkOwner() error {
	owner, _, err := object.Fetch[object.Owner](t.ctx, t.bucket, t.root.OwnerKey())
	if err == nil {
		t.result.Token = owner.Token
	} else if !errors.Is(err, object.ErrNotFound) {
		return err
	}
	t.reportKeys()
	if t.result.Conflict, err = t.inConflict(); err != nil || !t.job.All || owner == nil {
		return err
	}
	return t.findLastPoint()
}

// inConflict reports whether the conflict object exists. An empty conflict object counts as deleted.
func (t *task) inConflict() (bool, error) {
	data, err := t.Store.Get(t.ctx, t.root.ConflictKey(), 0, 1, nil)
	return err == nil && len(data) > 0, ignoreNotFound(err)
}

func (t *task) reportKeys() {
	for _, id := range t.Keys.IDs() {
		t.result.Keys = append(t.result.Keys, contract.KeyUse{ID: id})
	}
}

// findLastPoint finds the highest restore point number in the store. Any object of a restore point counts, because a
// pack shows that the point object may be about to be written.
func (t *task) findLastPoint() error {
	t.result.Point = t.job.Point
	return t.bucket.EachAfter(t.ctx, t.root.PointsKey(), t.root.PointFolder(t.job.Point), true,
		func(info object.Info) (bool, error) {
			if number, _, ok := t.root.ParsePointKey(info.Key + object.KindPoint.String()); ok {
				t.result.Point = max(t.result.Point, number)
			}
			return true, nil
		})
}

func (t *task) survey() error {
	t.reportKeys()
	_, _, err := object.Fetch[object.Owner](t.ctx, t.bucket, t.root.OwnerKey())
	if t.result.UnknownKey = object.IsUnknownKey(err); !errors.Is(err, object.ErrNotFound) {
		t.result.Count++
	}
	if err = ignoreUnreadable(err); err != nil {
		return err
	}
	if err = t.bucket.Each(t.ctx, t.root.TopicsKey(), true, func(info object.Info) (bool, error) {
		topic, err := record.ParseUUID(path.Base(info.Key))
		if err != nil {
			return true, nil
		}
		return true, t.bucket.Each(t.ctx, info.Key, true, func(info object.Info) (bool, error) {
			if n, err := strconv.ParseInt(path.Base(info.Key), 10, 32); err == nil {
				t.result.Streams = append(t.result.Streams, stream.ID{Topic: topic, Partition: int32(n)})
			}
			return true, nil
		})
	}); err != nil {
		return err
	}
	page, _, err := t.Store.List(t.ctx, t.root.PointsKey(), "", true)
	if t.result.Count += int64(len(t.result.Streams) + len(page)); err != nil {
		return err
	}
	return t.findLastPoint()
}

// writeOwner writes the owner object. It does not encrypt the token, so that a cluster and a clone of it detect each
// other even if their encryption keys differ.
func (t *task) writeOwner() error {
	data, err := object.Keyring{}.Marshal(&object.Owner{Token: t.job.Token}, nil)
	if err == nil {
		err = t.Store.Put(t.ctx, t.root.OwnerKey(), bytes.NewReader(data), int64(len(data)))
	}
	if err != nil || !t.job.All {
		return err
	}
	if conflict, err := t.inConflict(); !conflict {
		return err
	}
	if t.bucket.Delete(t.ctx, t.root.ConflictKey()) == nil {
		return nil
	}
	return t.Store.Put(t.ctx, t.root.ConflictKey(), bytes.NewReader(nil), 0) // the bucket may deny deletions
}

func (t *task) writeConflict() error { return t.save(t.root.ConflictKey(), &object.Conflict{}) }
