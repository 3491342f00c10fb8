package recorder

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"odradek/core/base/mask"
	"odradek/core/recording"
	"odradek/disk/archive"
	"odradek/disk/vfs/osfs"
)

// fullPiece returns a ringManager that counts its pauses, and the contents of a piece for it to compress.
func fullPiece(t *testing.T, pauses *int) (*ringManager, []byte) {
	t.Helper()
	dir := t.TempDir()
	whole := recording.NewWriter(mask.New([32]byte{}, false)).Begin(recording.Head{Node: 7}, nil)
	whole = append(whole, strings.Repeat(incompressibleString(1, 1000), archive.PieceMost/1000-1)...)
	open := append(binary.LittleEndian.AppendUint64(nil, uint64(len(whole))), whole...)
	open = append(open, make([]byte, 100)...)
	if err := os.WriteFile(filepath.Join(dir, firstOpen.Name()), open, 0o600); err != nil {
		t.Fatal(err)
	}
	return &ringManager{dir: dir, fs: osfs.New(dir), requests: make(chan struct{}, 1), done: make(chan *piece, 1),
		sleep: func(time.Duration) { *pauses++ }}, whole
}

var firstOpen = archive.File{Number: 1, Open: true}

func TestPackingPausesBetweenBlocks(t *testing.T) {
	pauses := 0
	k, want := fullPiece(t, &pauses)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	k.compressFile(firstOpen)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; took > archive.PieceMost/4 {
		t.Errorf("packing allocated %d bytes", took)
	}
	if minimum := len(want) / (128 << 10); pauses < minimum {
		t.Errorf("%d pauses, want at least %d", pauses, minimum)
	}
	if files, _ := archive.List(k.dir); len(files) != 1 || files[0].Open {
		t.Fatalf("the ring has %+v", files)
	}
	got, err := piecesOf(t, k.dir, 0)[0].Bytes()
	if err != nil || string(got) != string(want) {
		t.Errorf("read back %d of %d bytes: %v", len(got), len(want), err)
	}
}

func TestPackingDoesNotPauseWhenWorkIsWaiting(t *testing.T) {
	for name, wait := range map[string]func(*ringManager){
		"for the next file":   (*ringManager).requestNextFile,
		"with the next piece": func(k *ringManager) { k.done <- &piece{} },
		"for the stop":        func(k *ringManager) { k.stopping.Store(true) },
	} {
		pauses := 0
		k, _ := fullPiece(t, &pauses)
		wait(k)
		if k.compressFile(firstOpen); pauses > 0 || len(piecesOf(t, k.dir, 0)) != 1 {
			t.Errorf("%s: %d pauses", name, pauses)
		}
	}
}
