package jobs

import (
	"errors"
	"path"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/object"
)

// check reports the conflict object if it exists, whether or not this broker can read it.
func (t *task) check() error {
	owner, _, err := object.Fetch[object.Owner](t.ctx, t.bucket, t.root.OwnerKey())
	if err == nil {
		t.done.Token = owner.Token
	} else if !errors.Is(err, object.ErrNotFound) {
		return err
	}
	t.reportKeys()
	if t.done.Conflict, err = t.exists(t.root.ConflictKey()); err != nil || !t.job.All || owner == nil {
		return err
	}
	return t.findLastPoint()
}

func (t *task) exists(key string) (bool, error) {
	_, err := t.Store.Get(t.ctx, key, 0, 1, nil)
	return err == nil, ignoreNotFound(err)
}

func (t *task) reportKeys() {
	for _, id := range t.Keys.IDs() {
		t.done.Keys = append(t.done.Keys, contract.KeyUse{ID: id})
	}
}

// findLastPoint counts any object of a point, because a point that has a pack may be about to be written.
func (t *task) findLastPoint() error {
	t.done.Point = t.job.Point
	return t.bucket.EachAfter(t.ctx, t.root.PointsKey(), t.root.PointFolder(t.job.Point), true,
		func(info object.Info) (bool, error) {
			if number, _, ok := t.root.ParsePointKey(info.Key + object.KindPoint.String()); ok {
				t.done.Point = max(t.done.Point, number)
			}
			return true, nil
		})
}

func (t *task) survey() error {
	t.reportKeys()
	_, _, err := object.Fetch[object.Owner](t.ctx, t.bucket, t.root.OwnerKey())
	if t.done.UnknownKey = object.IsUnknownKey(err); !errors.Is(err, object.ErrNotFound) {
		t.done.Count++
	}
	if err = ignoreUnreadable(err); err != nil {
		return err
	}
	if err = t.bucket.Each(t.ctx, t.root.TopicsKey(), true, func(info object.Info) (bool, error) {
		if id, err := record.ParseUUID(path.Base(info.Key)); err == nil {
			t.done.Topics = append(t.done.Topics, id)
		}
		return true, nil
	}); err != nil {
		return err
	}
	page, _, err := t.Store.List(t.ctx, t.root.PointsKey(), "", true)
	if t.done.Count += int64(len(t.done.Topics) + len(page)); err != nil {
		return err
	}
	return t.findLastPoint()
}

// own deletes the conflict object only if it exists, because the bucket may deny deletions.
func (t *task) own() error {
	if err := t.save(t.root.OwnerKey(), &object.Owner{Token: t.job.Token}); err != nil || !t.job.All {
		return err
	}
	if conflict, err := t.exists(t.root.ConflictKey()); !conflict {
		return err
	}
	return t.bucket.Delete(t.ctx, t.root.ConflictKey())
}

func (t *task) conflict() error { return t.save(t.root.ConflictKey(), &object.Conflict{}) }
