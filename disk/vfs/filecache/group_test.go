package filecache

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// writeFiles creates n files and leaves them unsynced.
func writeFiles(fs *FS, prefix string, n int) (files []vfs.File, _ error) {
	for i := range n {
		f, err := fs.Create(fmt.Sprint(prefix, i))
		if err != nil {
			return nil, err
		}
		if _, err := f.WriteAt([][]byte{fmt.Append(nil, "file ", i)}, 0); err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

// Two caches, whose writers run concurrently, have more unsynced files than the system has descriptors.
func TestMoreUnsyncedFilesThanDescriptors(t *testing.T) {
	const descriptors, writers = 20, 4
	for _, limit := range []int{0, descriptors / 2} { // without a limit, only the system's error starts the syncs
		under := &strictFS{FS: osfs.New(t.TempDir()), max: descriptors}
		limits := Limits{Files: 2, Group: &Group{Files: limit}}
		caches := []*FS{New(under, limits), New(under, limits)}
		if _, err := writeFiles(caches[0], "idle", descriptors); err != nil {
			t.Fatal(err)
		}
		if s := caches[0].Stats(); limit > 0 && (s.Open > int64(limit) || s.Full > 0) {
			t.Errorf("the limit is %d: %+v", limit, s)
		}
		if _, err := caches[1].Create("other"); err != nil {
			t.Fatalf("one cache has taken all descriptors: %v", err)
		}
		var running sync.WaitGroup
		for w := range writers {
			running.Go(func() {
				files, err := writeFiles(caches[w%2], fmt.Sprint(w, "-"), 2*descriptors)
				if err := errors.Join(append(caches[w%2].SyncFiles(files), err)...); err != nil {
					t.Errorf("limit %d: %v", limit, err)
				}
			})
		}
		if running.Wait(); under.failed != "" {
			t.Error(under.failed)
		}
	}
}

// failsOnce reports a failed write-back only to the first sync, as Linux does.
type failsOnce struct {
	*strictFS
	once sync.Once
}

func (f *failsOnce) SyncFiles(files []vfs.File) []error {
	errs := f.strictFS.SyncFiles(files)
	f.once.Do(func() { errs[0] = vfs.ErrIO })
	return errs
}

func TestFailedEarlySyncIsReported(t *testing.T) {
	fs := New(&failsOnce{strictFS: &strictFS{FS: osfs.New(t.TempDir())}}, Limits{Group: &Group{Files: 1}})
	files, err := writeFiles(fs, "", 3)
	if err != nil {
		t.Fatal(err)
	}
	errs := []error{files[0].SyncData(), fs.SyncFiles(files[:1])[0], fs.SyncAll(), files[0].Close()}
	for i, call := range []string{"SyncData", "SyncFiles", "SyncAll", "Close"} {
		if !errors.Is(errs[i], vfs.ErrIO) {
			t.Errorf("%s returned %v", call, errs[i])
		}
	}
	if err := files[1].SyncData(); err != nil {
		t.Errorf("the sync of another file returned %v", err)
	}
	wants(t, files[1], "file 1")
}

// overtaken lets other work finish between a refused Create and the return of its error.
type overtaken struct {
	*strictFS
	meanwhile func()
}

func (o *overtaken) Create(path string) (vfs.File, error) {
	f, err := o.strictFS.Create(path)
	if errors.Is(err, vfs.ErrTooMany) {
		o.meanwhile()
	}
	return f, err
}

func TestDescriptorsFreedInAnotherCacheAreUsed(t *testing.T) {
	const descriptors = 3
	group := &Group{}
	under := &overtaken{&strictFS{FS: osfs.New(t.TempDir()), max: descriptors}, func() { group.release() }}
	full, empty := New(under, Limits{Group: group}), New(under, Limits{Group: group})
	if _, err := writeFiles(full, "", descriptors); err != nil {
		t.Fatal(err)
	}
	if _, err := empty.Create("new"); err != nil {
		t.Errorf("all descriptors are free, but Create returned: %v", err)
	}
}
