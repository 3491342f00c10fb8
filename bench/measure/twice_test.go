package measure

import (
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestTwiceWritesEachByteTwice(t *testing.T) {
	var before int64
	twice := Twice{Commit: 160 << 10, InFlight: 2, Length: 200 * time.Millisecond,
		Ready: func() { before = Written(os.Getpid()) }}
	mbs, err := twice.Run(t.TempDir())
	if errors.Is(err, unix.EINVAL) || err == nil && before == 0 {
		t.Skip("the temporary directory is not on a disk that supports O_DIRECT")
	}
	counted, written := mbs*1e6*twice.Length.Seconds(), Written(os.Getpid())-before
	if err != nil || mbs <= 0 || float64(written) < 2*counted {
		t.Errorf("counted at least %.0f bytes, but wrote only %d: %v", counted, written, err)
	}
}
