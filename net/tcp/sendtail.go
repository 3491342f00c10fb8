//go:build linux && !portable

package tcp

import (
	"golang.org/x/sys/unix"

	"odradek/disk/vfs"
)

// maxIovecs is IOV_MAX of Linux.
const maxIovecs = 1024

// writeTail sends the part of a file that the broker still has in memory. It returns false if the item does not begin
// in that part.
func writeTail(fd int, it *item) (handled bool, err error) {
	file, ok := it.pin.File().(vfs.Buffered)
	if !ok {
		return false, nil
	}
	var result struct {
		n   int
		err error
	}
	if !file.Lend(it.off, min(it.n, sendfileStep), func(bufs [][]byte) {
		result.n, result.err = unix.Writev(fd, bufs[:min(len(bufs), maxIovecs)])
	}) {
		_, stored := file.Stored(it.off, it.n)
		return stored > 0, nil // the tail has just been written, so the next attempt uses the file
	}
	if result.err == nil {
		it.sent.tail.Add(int64(result.n))
		it.off, it.n = it.off+int64(result.n), it.n-int64(result.n)
	}
	return true, result.err
}
