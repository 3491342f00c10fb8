package filecache

import (
	"hash/crc32"
	"strings"
	"sync"
)

// nameLocks keep renames and removals apart from the opening of the same paths. The first element of a path selects
// its lock, so a slow rename in one partition directory rarely delays another directory.
type nameLocks [256]sync.RWMutex

func (n *nameLocks) index(path string) int {
	top, _, _ := strings.Cut(path, "/")
	return int(crc32.ChecksumIEEE([]byte(top)) % uint32(len(n)))
}

func (n *nameLocks) of(path string) *sync.RWMutex { return &n[n.index(path)] }

// lockBoth locks two paths exclusively.
func (n *nameLocks) lockBoth(a, b string) (unlock func()) {
	i, j := n.index(a), n.index(b)
	first, second := &n[min(i, j)], &n[max(i, j)]
	first.Lock()
	if i == j {
		return first.Unlock
	}
	second.Lock()
	return func() {
		second.Unlock()
		first.Unlock()
	}
}

// lockName keeps the file's path from changing until the caller calls RUnlock on the result.
func (f *File) lockName() *sync.RWMutex {
	for {
		lock := f.nameLock()
		lock.RLock()
		if lock == f.nameLock() {
			return lock
		}
		lock.RUnlock()
	}
}

func (f *File) nameLock() *sync.RWMutex {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	if f.node == nil {
		return f.fs.names.of("")
	}
	return f.fs.names.of(f.node.path())
}
