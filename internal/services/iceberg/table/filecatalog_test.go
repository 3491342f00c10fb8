package table

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"odradek/disk/object"
	"odradek/disk/object/memstore"
	"odradek/internal/base/iceberg/columns"
)

var orders = Name{"odradek", "orders"}

const directory = "lake/odradek/orders/metadata/"

// testStore adds the misbehavior of real stores.
type testStore struct {
	*memstore.Store
	ignoresCondition, listsNothing bool
	beforeCreate                   func() // runs once
}

func (s *testStore) Create(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	if before := s.beforeCreate; before != nil {
		s.beforeCreate = nil
		before()
	}
	if s.ignoresCondition {
		return s.Put(ctx, key, body, size)
	}
	return s.Store.Create(ctx, key, body, size)
}

func (s *testStore) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	if s.listsNothing {
		return nil, false, nil
	}
	return s.Store.List(ctx, prefix, after, dirs)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newCatalog() (*FileCatalog, *testStore) {
	store := &testStore{Store: memstore.New()}
	store.PageSize = 2
	return NewFileCatalog(Files{Store: store, Prefix: "lake/"}), store
}

func definition(uuid string) Definition {
	return Definition{UUID: uuid, Location: "file:/lake/odradek/orders/", Schema: columns.Base()}
}

// advance commits n versions, whose times count up, and expires the earlier ones.
func advance(t *testing.T, c *FileCatalog, m *Metadata, n int) *Metadata {
	for range n {
		m = must(c.Commit(t.Context(), orders, m, Change{Time: m.LastUpdated + 1}))
	}
	if err := c.ExpireVersions(t.Context(), orders, m, m.LastUpdated, 100); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestLoadRepairsTheVersionHint(t *testing.T) {
	c, store := newCatalog()
	advance(t, c, must(c.Create(t.Context(), orders, definition("a"))), 10)
	const checksum = directory + "." + hintName + ".crc"
	store.Set(checksum, nil)
	for _, hint := range []string{"missing", "", "2", "9", "11\n", "99", "-1", "text"} {
		store.Set(directory+hintName, []byte(hint))
		if hint == "missing" {
			store.Remove(directory + hintName)
		}
		store.listsNothing = hint == "9"
		m := must(c.Load(t.Context(), orders, nil))
		err := c.Publish(t.Context(), orders, m)
		if repaired, _ := store.Bytes(directory + hintName); m.LastUpdated != 10 || string(repaired) != "11" {
			t.Errorf("hint %q: loaded time %d, wrote %q (%v)", hint, m.LastUpdated, repaired, err)
		}
	}
	if _, ok := store.Bytes(checksum); ok {
		t.Error("Hadoop's checksum of the old hint remains")
	}
}

func TestSlowCommitLoses(t *testing.T) {
	for _, overtaken := range []int{1, 10} { // the version still exists, or has expired
		c, store := newCatalog()
		base := must(c.Create(t.Context(), orders, definition("a")))
		store.beforeCreate = func() { advance(t, c, base, overtaken) }
		_, err := c.Commit(t.Context(), orders, base, Change{Time: 99})
		m := must(c.Load(t.Context(), orders, base))
		if !errors.Is(err, ErrConflict) || m.LastUpdated != int64(overtaken) || m.version.hint != m.version.number {
			t.Errorf("overtaken by %d: %v, %+v", overtaken, err, m.version)
		}
	}
}

func TestLateCommitOfDroppedTable(t *testing.T) {
	c, store := newCatalog()
	base := advance(t, c, must(c.Create(t.Context(), orders, definition("a"))), 5)
	store.beforeCreate = func() {
		store.Store = memstore.New()
		must(c.Create(t.Context(), orders, definition("b")))
	}
	_, commitErr := c.Commit(t.Context(), orders, base, Change{})
	_, err := c.Load(t.Context(), orders, nil)
	if commitErr == nil || !errors.Is(err, ErrUnsupported) || !strings.Contains(err.Error(), "v7.metadata.json") {
		t.Errorf("got %v and %v", commitErr, err)
	}
}

func TestCompressedMetadataIsUnsupported(t *testing.T) {
	c, store := newCatalog()
	store.Set(directory+"v1.gz.metadata.json", nil)
	if _, err := c.Load(t.Context(), orders, nil); !errors.Is(err, ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}

func TestStoreMustHonorTheCondition(t *testing.T) {
	c, store := newCatalog()
	store.ignoresCondition = true
	_, err := c.Create(t.Context(), orders, definition("a"))
	if err == nil || !strings.Contains(err.Error(), "If-None-Match") || len(store.Keys()) != 1 {
		t.Errorf("got %v and %q", err, store.Keys())
	}
}
