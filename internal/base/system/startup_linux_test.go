//go:build linux && !portable

package system

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestOnlyUnmodifiedPagesAreReleased(t *testing.T) {
	var smaps strings.Builder
	for i, m := range []struct {
		mode, file      string
		anonymous, swap int
	}{{"r-xp", "/bin/a b", 0, 0}, {"r--p", "/bin/a b", 0, 0}, {"r--p", "/bin/a b", 4, 0}, {"r--p", "/bin/a b", 0, 4},
		{"rw-p", "/bin/a b", 0, 0}, {"r--s", "/data/0.index", 0, 0}, {"r--p", "", 0, 0}} {
		fmt.Fprintf(&smaps, "%x-%x %s 00000000 fe:00 7    %s\nRss:   8 kB\nAnonymous:   %d kB\nSwap:   %d kB\n",
			(i+1)<<12, (i+2)<<12, m.mode, m.file, m.anonymous, m.swap)
	}
	got := cleanMappings(strings.NewReader(smaps.String()), "/bin/a b")
	if want := []mapping{{0x1000, 0x2000}, {0x2000, 0x3000}}; !slices.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}
