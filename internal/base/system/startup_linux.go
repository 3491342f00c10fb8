//go:build linux && !portable

package system

import (
	"bufio"
	"io"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// ReleaseStartupPages removes the executable's read-only pages from the resident set. Package initializers and
// startup touch most of them once, and the kernel maps their neighbors too. The pages stay in the page cache, so those
// that the node uses later come back with a minor fault.
func ReleaseStartupPages() {
	executable, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return
	}
	smaps, err := os.Open("/proc/self/smaps")
	if err != nil {
		return
	}
	defer smaps.Close()
	for _, m := range cleanMappings(smaps, executable) {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.start, m.end-m.start, unix.MADV_DONTNEED)
	}
}

type mapping struct{ start, end uintptr }

// cleanMappings returns the read-only mappings of a file that equal the file's content. A mapping with private pages,
// in memory or in swap, holds relocations or breakpoints, which MADV_DONTNEED would discard.
func cleanMappings(smaps io.Reader, file string) (clean []mapping) {
	var current mapping
	zeros := 0
	for lines := bufio.NewScanner(smaps); lines.Scan(); {
		name, rest, _ := strings.Cut(lines.Text(), " ")
		if from, to, isHeader := strings.Cut(name, "-"); isHeader {
			current, zeros = mapping{}, 0
			start, errStart := strconv.ParseUint(from, 16, strconv.IntSize)
			end, errEnd := strconv.ParseUint(to, 16, strconv.IntSize)
			if errStart == nil && errEnd == nil && strings.HasPrefix(rest, "r-") && strings.HasSuffix(rest, " "+file) {
				current = mapping{uintptr(start), uintptr(end)}
			}
		} else if (name == "Anonymous:" || name == "Swap:") && strings.TrimSpace(rest) == "0 kB" {
			if zeros++; zeros == 2 && current.end != 0 {
				clean = append(clean, current)
			}
		}
	}
	return clean
}
