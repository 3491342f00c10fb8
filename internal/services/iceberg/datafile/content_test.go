package datafile

import (
	"io"
	"testing"
	"testing/iotest"
)

func TestContentReadsAcrossParts(t *testing.T) {
	c := ContentOf(nil, []byte("ab"), nil, []byte("c"), []byte("defgh"))
	if err := iotest.TestReader(io.NewSectionReader(c, 0, c.Size()), []byte("abcdefgh")); err != nil {
		t.Error(err)
	}
}
