package jobs

import (
	"errors"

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
	_, err = t.Store.Get(t.ctx, t.root.ConflictKey(), 0, 1, nil)
	t.done.Conflict = err == nil
	return ignoreNotFound(err)
}

func (t *task) own() error {
	if err := t.save(t.root.OwnerKey(), &object.Owner{Token: t.job.Token}); err != nil || !t.job.All {
		return err
	}
	return t.bucket.Delete(t.ctx, t.root.ConflictKey())
}

func (t *task) conflict() error { return t.save(t.root.ConflictKey(), &object.Conflict{}) }
