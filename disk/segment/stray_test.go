package segment

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// A stray directory keeps all its data, under a name that recovery does not open. If it is copied back, it is the same
// log again. If it becomes a stray a second time, it gets a different name.
func TestStrayIsKept(t *testing.T) {
	disk := memory.New()
	d := openDir(disk.Mount())
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"}, {Kind: contract.DiskAppend, Stream: sid("a"), Batch: build(spec{n: 6, pid: 7})}})
	stray := contract.DiskOp{Kind: contract.DiskDelete, Stream: sid("a"), All: true, Stray: true}
	name := formats.AsideName("orders", sid("a"), formats.StraySuffix)
	for _, want := range []string{name, strings.Replace(name, "61-", "62-", 1)} {
		d.writeAll([]contract.DiskOp{stray})
		check(t, d.Err())
		disk.PowerLoss(func(int) int { return 0 }) // Drop all unsynced data.
		d = openDir(disk.Mount())
		if all, err := recoverAll(d); err != nil || len(all) != 0 {
			t.Fatalf("a stray is opened: %v, %v", all, err)
		}
		if left := d.LeftAlone(); !slices.ContainsFunc(left, func(l Left) bool { return l.Name == want }) {
			t.Fatalf("%s is missing from LeftAlone(): %v", want, left)
		}
		if want != name {
			return
		}
		check(t, d.fs.Mkdir("orders-0"))
		names, err := d.fs.List(want)
		check(t, err)
		for _, file := range names { // Copy the directory as cp would.
			data, err := disk.Data(want + "/" + file)
			check(t, err)
			copied, err := d.fs.Create("orders-0/" + file)
			check(t, err)
			_, err = copied.WriteAt([][]byte{data}, 0)
			check(t, err)
		}
		d = openDir(disk.Mount())
		if all, err := recoverAll(d); err != nil || len(all) != 1 || all[0].LogEnd != 6 || all[0].Damage != "" {
			t.Fatalf("after copying the directory back: %v, %v", all, err)
		}
	}
}

// TestUnrelatedFilesAreKept checks that unrelated files in a log directory survive whatever their names. A new
// partition with the same name renames them.
func TestUnrelatedFilesAreKept(t *testing.T) {
	disk := memory.New()
	fs := disk.Mount()
	put := func(path string) {
		file, err := fs.Create(path)
		check(t, err)
		_, err = file.WriteAt([][]byte{[]byte("mine")}, 0)
		check(t, err)
	}
	put("notes-7")
	for _, file := range []string{"photos-2024/a.txt", "photos-2024/draft.tmp", "to-delete/a.txt", "logs-1/server.log", "old-0.backup-delete/a.txt"} {
		dir, _, _ := strings.Cut(file, "/")
		if err := fs.Mkdir(dir); err != nil && !strings.Contains(err.Error(), vfs.ErrExist.Error()) {
			t.Fatal(err)
		}
		put(file)
	}
	d := openDir(fs)
	if all, err := recoverAll(d); err != nil || len(all) != 0 {
		t.Fatalf("%v, %v", all, err)
	}
	var reported []string
	for _, left := range d.LeftAlone() {
		reported = append(reported, left.Name)
	}
	if !slices.Equal(reported, []string{"logs-1", "notes-7", "photos-2024"}) {
		t.Errorf("unexpected LeftAlone() entries: %v", reported)
	}
	notes, photos := sid("a"), sid("b")
	notes.Partition, photos.Partition = 7, 2024
	d.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: notes, Topic: "notes"}, {Kind: contract.DiskCreate, Stream: photos, Topic: "photos"},
		{Kind: contract.DiskDelete, Stream: notes, All: true}, {Kind: contract.DiskDelete, Stream: photos, All: true}})
	check(t, d.Err())
	for _, path := range []string{formats.AsideName("notes", notes, formats.StraySuffix),
		formats.AsideName("photos", photos, formats.StraySuffix) + "/a.txt", formats.AsideName("photos", photos,
			formats.StraySuffix) + "/draft.tmp", "to-delete/a.txt", "logs-1/server.log", "old-0.backup-delete/a.txt"} {
		if data, err := disk.Data(path); err != nil || string(data) != "mine" {
			t.Errorf("%s: %q, %v", path, data, err)
		}
	}
}
