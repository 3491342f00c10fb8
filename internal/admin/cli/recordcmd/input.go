package recordcmd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"odradek/clientlib"
	"odradek/internal/base/input/textfile"
)

// recordReader reads the records of an import, with memory for one line.
type recordReader struct {
	lines   *bufio.Scanner
	maxLine int
	skip    int64 // the lines to ignore at the start
	line    int64 // the number of the latest line

	searched int // bytes of the next line that were already searched for a line ending
}

// newRecordReader returns a reader whose reads end with ctx, even if the source blocks. The caller must cancel ctx.
func newRecordReader(ctx context.Context, source io.Reader, maxLine int, skip int64,
	notify func(string)) *recordReader {
	in, out := io.Pipe()
	go func() {
		_, err := io.Copy(out, source)
		out.CloseWithError(err)
	}()
	context.AfterFunc(ctx, func() { out.CloseWithError(ctx.Err()) })
	r := &recordReader{lines: bufio.NewScanner(textfile.NewReader(in, notify)), maxLine: maxLine, skip: skip}
	r.lines.Buffer(make([]byte, min(64<<10, maxLine)), maxLine)
	r.lines.Split(r.split)
	return r
}

// split differs from bufio.ScanLines in that it drops the part of a line that precedes a read error, and in that it
// does not search the start of a long line again after each read.
func (r *recordReader) split(data []byte, atEOF bool) (int, []byte, error) {
	if atEOF = atEOF && r.lines.Err() == nil; !atEOF && bytes.IndexByte(data[r.searched:], '\n') < 0 {
		r.searched = len(data)
		return 0, nil, nil
	}
	r.searched = 0
	return bufio.ScanLines(data, atEOF)
}

// next returns the next record, or io.EOF. It ignores blank lines. Other errors concern the line r.line.
func (r *recordReader) next() (*clientlib.Consumed, error) {
	for r.lines.Scan() {
		r.line++
		if line := textfile.TrimLine(r.lines.Bytes()); r.line > r.skip && len(bytes.TrimSpace(line)) > 0 {
			return ParseLine(line)
		}
	}
	err := r.lines.Err()
	if err == nil {
		return nil, io.EOF
	}
	if r.line++; errors.Is(err, bufio.ErrTooLong) {
		err = fmt.Errorf("the line is longer than %d bytes: check that each record has its own line, or raise "+
			"-X max.request.size", r.maxLine)
	}
	return nil, err
}
