package tail

import (
	"bytes"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
	"odradek/disk/vfs/osfs"
)

// poisonedMemory counts its blocks, and overwrites each one that is unmapped, so that a later use reads wrong bytes.
type poisonedMemory struct{ mapped atomic.Int64 }

func (m *poisonedMemory) Map(size int) []byte {
	m.mapped.Add(1)
	return make([]byte, size)
}

func (m *poisonedMemory) Unmap(block []byte) {
	m.mapped.Add(-1)
	for i := range block {
		block[i] = 0xdd
	}
}

func check(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// modelFile is a File and the state that it must have.
type modelFile struct {
	*File
	disk    *memory.Disk
	account *Account
	want    []byte
	written int64 // length of the prefix that the underlying file must have
	failed  bool
}

func drawBytes(t *rapid.T) []byte { return rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(t, "bytes") }

func (m *modelFile) size() int64 { return int64(len(m.want)) }

func (m *modelFile) drawPosition(t *rapid.T) int64 {
	return rapid.Int64Range(0, m.size()+3).Draw(t, "position")
}

// wrote checks the result of an operation that writes the tail up to a position, and reports whether it succeeded.
func (m *modelFile) wrote(t *rapid.T, upTo int64, err error) bool {
	if (err != nil) != m.failed {
		t.Fatalf("the operation returns %v; a write of the tail has failed: %t", err, m.failed)
	}
	if err == nil {
		m.written = max(m.written, min(upTo, m.size()))
	}
	return err == nil
}

func (m *modelFile) change(t *rapid.T) {
	switch rapid.IntRange(0, 9).Draw(t, "operation") {
	case 0:
		upTo := m.drawPosition(t)
		m.wrote(t, upTo, m.WriteOut(Write{UpTo: upTo, Step: 16}))
	case 1:
		b := drawBytes(t)
		if _, err := m.WriteAt([][]byte{b}, m.size()); m.wrote(t, math.MaxInt64, err) {
			m.want, m.written = append(m.want, b...), m.written+int64(len(b))
		}
	case 2:
		if size := min(m.drawPosition(t), m.size()); m.wrote(t, size, m.Truncate(size)) {
			m.want, m.written = m.want[:size], size
		}
	case 3:
		m.wrote(t, math.MaxInt64, m.SyncData())
	case 4:
		if !m.failed && m.written < m.size() && rapid.IntRange(0, 9).Draw(t, "fails") == 9 {
			m.disk.FailWrite("log", rapid.Int64Range(0, m.size()-m.written-1).Draw(t, "kept"))
			m.failed = true
			m.wrote(t, 0, m.WriteOut(Write{UpTo: math.MaxInt64}))
		}
	default:
		bufs := [][]byte{drawBytes(t), drawBytes(t)}
		if m.Append(m.account, bufs, m.size()) == m.failed {
			t.Fatalf("Append returns %t, although the opposite is expected", m.failed)
		} else if !m.failed {
			m.want = slices.Concat(m.want, bufs[0], bufs[1])
		}
	}
}

// checkRange reads a random range in every way.
func (m *modelFile) checkRange(t *rapid.T) {
	at, p := m.drawPosition(t), make([]byte, rapid.IntRange(1, 100).Draw(t, "length"))
	length := int64(len(p))
	want := m.want[min(at, m.size()):min(at+length, m.size())]
	if n, err := m.ReadAt(p, at); !bytes.Equal(p[:n], want) || errors.Is(err, io.EOF) != (n < len(p)) {
		t.Fatalf("ReadAt(%d) returns %x and %v, want %x", at, p[:n], err, want)
	}
	clear(p)
	inTail := at >= m.written && at < m.size()
	if ok := m.ReadTail(p, at); ok != (inTail && len(want) == len(p)) || ok && !bytes.Equal(p, want) {
		t.Fatalf("ReadTail(%d) returns %t and %x, want %x", at, ok, p, want)
	}
	var lent []byte
	if ok := m.Lend(at, length, func(bufs [][]byte) { lent = slices.Concat(bufs...) }); ok != inTail ||
		ok && !bytes.Equal(lent, want) {
		t.Fatalf("Lend(%d) returns %t and %x, want %x", at, ok, lent, want)
	}
	if _, stored := m.Stored(at, int64(len(want))); stored != min(max(m.written-at, 0), int64(len(want))) {
		t.Fatalf("Stored(%d, %d) returns %d, but the file has %d bytes", at, len(want), stored, m.written)
	}
}

// checkState compares the underlying file and the size with the model, and returns the memory that the tail must use.
func (m *modelFile) checkState(t *rapid.T, pageSize int64) int64 {
	data, err := m.disk.Data("log")
	check(t, err)
	if want := m.want[:m.written]; !bytes.HasPrefix(data, want) || !m.failed && len(data) > len(want) {
		t.Fatalf("the underlying file has %x, want %x", data, want)
	}
	if size, err := m.Size(); size != m.size() || err != nil {
		t.Fatalf("Size returns %d and %v, want %d", size, err, m.size())
	}
	if m.failed || m.written == m.size() {
		return 0
	}
	return ((m.size()-1)/pageSize - m.written/pageSize + 1) * pageSize
}

// Files that share a pool behave like byte slices, and return all their memory.
func TestFilesAgainstByteSlices(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		blocks, pageSize := &poisonedMemory{}, rapid.SampledFrom([]int{1, 7, 16}).Draw(t, "page size")
		pool := NewPool(Config{PageSize: pageSize, BlockSize: 4 * pageSize, Memory: blocks})
		files := make([]*modelFile, 2)
		for i := range files {
			disk := memory.New()
			under, err := disk.Mount().Create("log")
			check(t, err)
			files[i] = &modelFile{File: Wrap(under), disk: disk, account: &Account{Pool: pool}}
		}
		for range rapid.IntRange(1, 80).Draw(t, "steps") {
			files[rapid.IntRange(0, 1).Draw(t, "file")].change(t)
			pool.Trim()
			total := int64(0)
			for _, m := range files {
				m.checkRange(t)
				used := m.checkState(t, int64(pageSize))
				if total += used; m.account.Used() != used {
					t.Fatalf("the account has %d bytes, want %d", m.account.Used(), used)
				}
			}
			if pool.Used() != total {
				t.Fatalf("the pool has %d bytes in use, want %d", pool.Used(), total)
			}
		}
		check(t, errors.Join(files[0].Close(), files[1].Close()))
		pool.Trim()
		if pool.Trim(); pool.Used() != 0 || blocks.mapped.Load() != 0 {
			t.Fatalf("%d bytes and %d blocks are in use after Close", pool.Used(), blocks.mapped.Load())
		}
	})
}

func TestTrimKeepsBorrowedAndRecentBlocks(t *testing.T) {
	blocks := &poisonedMemory{}
	pool := NewPool(Config{PageSize: 8, BlockSize: 64, Memory: blocks})
	borrowed, returned := pool.Borrow(), pool.Borrow()
	pool.Return(returned)
	for i, want := range []int64{2, 1, 1} {
		if pool.Trim(); blocks.mapped.Load() != want || borrowed.Bytes[0] != 0 {
			t.Fatalf("call %d of Trim leaves %d blocks, want %d", i+1, blocks.mapped.Load(), want)
		}
	}
}

// Readers see the appended bytes while other goroutines write the tail, sync the file and release memory.
func TestConcurrentUse(t *testing.T) {
	under, err := osfs.New(t.TempDir()).Create("log")
	check(t, err)
	f, want := Wrap(under), make([]byte, 200_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	account := &Account{Pool: NewPool(Config{PageSize: 32, BlockSize: 128, Memory: &poisonedMemory{}})}
	var end atomic.Int64
	var users sync.WaitGroup
	progress := make(chan struct{})
	for _, use := range []func(at int64, p []byte) (int, error){
		func(at int64, _ []byte) (int, error) { return 0, f.WriteOut(Write{UpTo: at}) },
		func(int64, []byte) (int, error) { account.Pool.Trim(); _, err := vfs.Drain(f); return 0, err },
		func(at int64, p []byte) (int, error) { return f.ReadAt(p, at) },
		func(at int64, p []byte) (n int, _ error) {
			f.Lend(at, int64(len(p)), func(bufs [][]byte) { n = copy(p, slices.Concat(bufs...)) })
			return n, nil
		},
		func(at int64, p []byte) (int, error) {
			under, stored := f.Stored(at, int64(len(p)))
			return under.ReadAt(p[:stored], at)
		},
	} {
		users.Go(func() {
			for range progress {
				to := end.Load()
				at := max(to-1-rand.Int64N(600), 0)
				p := make([]byte, to-at)
				if n, err := use(at, p); err != nil || !bytes.Equal(p[:n], want[at:at+int64(n)]) {
					t.Errorf("wrong data or an error at byte %d: %v", at, err)
				}
			}
		})
	}
	for b := range slices.Chunk(want, 50) {
		f.Append(account, [][]byte{b}, end.Load())
		end.Add(int64(len(b)))
		progress <- struct{}{}
	}
	close(progress)
	users.Wait()
	check(t, f.SyncData())
	got := make([]byte, len(want))
	if _, err := under.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) || account.Used() != 0 {
		t.Errorf("after the sync, the file differs or %d bytes are in use: %v", account.Used(), err)
	}
	check(t, f.Close())
}
