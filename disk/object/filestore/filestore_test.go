package filestore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"odradek/disk/object"
	"odradek/disk/object/progress"
	"odradek/disk/object/storetest"
)

// newStore returns a store whose directory does not exist yet.
func newStore(t *testing.T) (s *Store, prefix string) {
	prefix = strings.TrimPrefix(filepath.ToSlash(t.TempDir()), "/") + "/share/tier/"
	return New(prefix, time.Minute), prefix
}

func put(t *testing.T, s *Store, key string) {
	t.Helper()
	if err := s.Put(t.Context(), key, strings.NewReader("data"), 4); err != nil {
		t.Fatal(err)
	}
}

func TestConformance(t *testing.T) {
	s, prefix := newStore(t)
	if err := storetest.Check(t.Context(), s, prefix+"id/"); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(pathOf(prefix + "id")); err != nil || len(left) > 0 {
		t.Errorf("after deleting all objects, the store directory has %v, %v", left, err)
	}
}

func TestUnmountedDirectoryIsNotLostData(t *testing.T) {
	s, prefix := newStore(t)
	ctx, key := t.Context(), prefix+"id/topics/t/0/a"
	if _, err := s.Get(ctx, prefix+"id/owner", 0, -1, nil); !errors.Is(err, object.ErrNotFound) {
		t.Fatalf("a new directory returned %v", err)
	}
	put(t, s, prefix+"id/owner")
	put(t, s, key)
	other, _ := newStore(t)
	if _, err := other.Get(ctx, prefix+"id/topics/t/1/a", 0, -1, nil); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("a missing object of another cluster returned %v", err)
	}

	if err := errors.Join(os.RemoveAll(s.base), os.Mkdir(s.base, 0o777)); err != nil {
		t.Fatal(err)
	}
	errs := []error{s.Put(ctx, key, strings.NewReader(""), 0)}
	for _, s := range []*Store{s, New(prefix, time.Minute), other} {
		_, get := s.Get(ctx, key, 0, -1, nil)
		_, _, list := s.List(ctx, prefix+"id/topics/", "", false)
		errs = append(errs, get, list, s.Delete(ctx, key), s.Copy(ctx, key, key+"2"))
	}
	for i, err := range errs {
		if err == nil || errors.Is(err, object.ErrNotFound) || !strings.Contains(err.Error(), "is mounted") {
			t.Errorf("request %d returned %v", i, err)
		}
	}
}

func TestTemporaryFiles(t *testing.T) {
	s, prefix := newStore(t)
	put(t, s, prefix+"id/owner")
	abandoned, active := pathOf(prefix+"id/"+temporaryPrefix+"a"), pathOf(prefix+"id/"+temporaryPrefix+"b")
	old := time.Now().Add(-2 * abandonedAfter)
	if err := errors.Join(os.WriteFile(abandoned, nil, 0o666), os.WriteFile(active, nil, 0o666),
		os.Chtimes(abandoned, old, old)); err != nil {
		t.Fatal(err)
	}
	if page, _, err := s.List(t.Context(), prefix, "", false); err != nil || len(page) != 1 {
		t.Errorf("the listing is %v, %v", page, err)
	}
	put(t, New(prefix, time.Minute), prefix+"id/topics/a")
	if left, _ := filepath.Glob(pathOf(prefix + "id/" + temporaryPrefix + "*")); len(left) != 1 || left[0] != active {
		t.Errorf("the temporary files are %v, want only %s", left, active)
	}
}

func TestKeysStayInTheirDirectory(t *testing.T) {
	s, prefix := newStore(t)
	if err := s.Put(t.Context(), prefix+"../escaped", strings.NewReader(""), 0); err == nil {
		t.Error("a key with \"..\" was accepted")
	}
}

func TestHungFileSystem(t *testing.T) {
	s, _ := newStore(t)
	hung := make(chan struct{})
	defer close(hung)
	ctx, cancel := context.WithCancel(t.Context())
	hang := func(context.Context, *progress.Watch) error {
		cancel()
		<-hung
		return nil
	}
	if err := s.do(ctx, "GET", "key", hang); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled request returned %v", err)
	}
	s.timeout = time.Millisecond
	for range maxCalls + 1 {
		if err := s.do(t.Context(), "GET", "key", hang); !errors.Is(err, progress.ErrStalled) {
			t.Fatalf("a hung request returned %v", err)
		}
	}
}

func TestCanceledRequestWaitsForItsCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var ended atomic.Bool
		err := New("store", time.Hour).do(ctx, "PUT", "key", func(context.Context, *progress.Watch) error {
			cancel()
			time.Sleep(cancelGrace / 2)
			ended.Store(true)
			return nil
		})
		if !errors.Is(err, context.Canceled) || !ended.Load() {
			t.Errorf("the request returned %v; its call has ended: %t", err, ended.Load())
		}
	})
}
