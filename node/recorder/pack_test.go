package recorder

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"odradek/core/mask"
	"odradek/core/recording"
	"odradek/disk/archive"
	"odradek/disk/vfs/osfs"
)

// fullPiece returns a keeper that counts its rests, and the piece that it is to pack.
func fullPiece(t *testing.T, rests *int) (*keeper, []byte) {
	t.Helper()
	dir := t.TempDir()
	whole := recording.NewWriter(mask.New([32]byte{}, false)).Begin(recording.Head{Node: 7}, nil)
	whole = append(whole, strings.Repeat(noise(1, 1000), archive.PieceMost/1000-1)...)
	open := append(binary.LittleEndian.AppendUint64(nil, uint64(len(whole))), whole...)
	open = append(open, make([]byte, 100)...)
	if err := os.WriteFile(filepath.Join(dir, firstOpen.Name()), open, 0o600); err != nil {
		t.Fatal(err)
	}
	return &keeper{dir: dir, fs: osfs.New(dir), asks: make(chan struct{}, 1), done: make(chan *piece, 1),
		sleep: func(time.Duration) { *rests++ }}, whole
}

var firstOpen = archive.File{Number: 1, Open: true}

func TestAPieceIsPackedInBlocksWithRests(t *testing.T) {
	rests := 0
	k, want := fullPiece(t, &rests)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	k.pack(firstOpen)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; took > archive.PieceMost/4 {
		t.Errorf("it allocates %d bytes", took)
	}
	if least := len(want) / (128 << 10); rests < least {
		t.Errorf("%d rests, want %d at least", rests, least)
	}
	if files, _ := archive.List(k.dir); len(files) != 1 || files[0].Open {
		t.Fatalf("the ring has %+v", files)
	}
	got, err := piecesOf(t, k.dir, 0)[0].Bytes()
	if err != nil || string(got) != string(want) {
		t.Errorf("%d bytes come back of %d: %v", len(got), len(want), err)
	}
}

func TestPackingHasNoRestsWhileSomebodyWaits(t *testing.T) {
	for name, wait := range map[string]func(*keeper){
		"for the next file":   (*keeper).want,
		"with the next piece": func(k *keeper) { k.done <- &piece{} },
		"for the stop":        func(k *keeper) { k.stopping.Store(true) },
	} {
		rests := 0
		k, _ := fullPiece(t, &rests)
		wait(k)
		if k.pack(firstOpen); rests > 0 || len(piecesOf(t, k.dir, 0)) != 1 {
			t.Errorf("%s: %d rests", name, rests)
		}
	}
}
