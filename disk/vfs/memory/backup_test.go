package memory

import (
	"errors"
	"testing"

	"odradek/disk/vfs"
)

// halfSynced returns a disk with the file d/f, of which "old" is synced and "new" is not, and its hard link d/l.
func halfSynced(t *testing.T) (*Disk, vfs.File) {
	t.Helper()
	d := New()
	fs := d.Mount()
	if err := fs.Mkdir("d"); err != nil {
		t.Fatal(err)
	}
	file, err := fs.Create("d/f")
	if err != nil {
		t.Fatal(err)
	}
	_, first := file.WriteAt([][]byte{[]byte("old")}, 0)
	err = errors.Join(first, fs.HardLink("d/f", "d/l"), fs.SyncAll())
	_, second := file.WriteAt([][]byte{[]byte("new")}, 3)
	if err := errors.Join(err, second); err != nil {
		t.Fatal(err)
	}
	return d, file
}

func TestRestore(t *testing.T) {
	for _, c := range []struct {
		name string
		copy func(*Disk) Backup
		want string
	}{
		{"backup", func(d *Disk) Backup { b, _ := d.Backup("d"); return b }, "oldnew"},
		{"snapshot", func(d *Disk) Backup { return d.Snapshot("d") }, "old"},
		{"empty", func(*Disk) Backup { return Backup{} }, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, file := halfSynced(t)
			backup := c.copy(d)
			_, err := file.WriteAt([][]byte{[]byte("later")}, 0)
			if err := errors.Join(err, d.Mount().SyncAll(), d.Restore("d", backup)); err != nil {
				t.Fatal(err)
			}
			d.PowerLoss(NothingReaches)
			if got, _ := d.Peek("d/f"); string(got) != c.want {
				t.Errorf("the restored file holds %q, want %q", got, c.want)
			}
			if d.DurableStamp("d/f") != d.DurableStamp("d/l") {
				t.Error("the restore has separated the file from its hard link")
			}
		})
	}
}

func TestUnlinkDisplacesOpenFiles(t *testing.T) {
	d, before := halfSynced(t)
	if before.(vfs.Tracked).Displaced(0) {
		t.Error("a file that nobody has removed is displaced")
	}
	if err := errors.Join(d.Unlink("d/f"), d.Mount().HardLink("d/l", "d/f")); err != nil {
		t.Fatal(err)
	}
	after, err := d.Mount().Open("d/f")
	if err != nil {
		t.Fatal(err)
	}
	if was, is := before.(vfs.Tracked).Displaced(0), after.(vfs.Tracked).Displaced(0); !was || is {
		t.Errorf("displaced: the file opened before the removal %t, after it %t; want true and false", was, is)
	}
}
