package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const (
	byteOrderMark = "\ufeff"
	replacement   = "\ufffd"
)

// ErrEncoding is the error of a stream that cannot be converted without loss.
var ErrEncoding = errors.New("the input has the byte-order mark of UTF-16, but is not valid UTF-16")

// newDecoder removes a leading byte-order mark and converts UTF-16 to UTF-8. It copies any other input, even if that
// is not valid UTF-8.
func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// hasSubstitutes reports whether the decoder has replaced invalid UTF-16 with U+FFFD. Valid input can contain that
// character too, so it compares the counts. Both include U+FDFF, which has the same bytes in the other order.
func hasSubstitutes(input, output []byte) bool {
	if !bytes.Contains(output, []byte(replacement)) || bytes.HasSuffix(input, output) { // UTF-8 is copied
		return false
	}
	n := bytes.Count(output, []byte(replacement)) + bytes.Count(output, []byte("\ufdff"))
	for unit := range slices.Chunk(input, 2) {
		if string(unit) == "\xfd\xff" || string(unit) == "\xff\xfd" {
			n--
		}
	}
	return n > 0
}

// NewReader returns a reader for line-based input, such as records. It removes a leading byte-order mark and converts
// UTF-16 to UTF-8. Input without a mark passes through unchanged. Invalid UTF-16 ends the input with ErrEncoding. The
// reader never waits for more than the current line.
//
// If notify is not nil, the reader calls it once if it converts the input.
func NewReader(in io.Reader, notify func(message string)) io.Reader {
	return transform.NewReader(bufio.NewReaderSize(in, 64<<10), &stream{Transformer: newDecoder(), notify: notify})
}

// TrimLine removes the line ending from a line of NewReader, and the byte-order mark of a concatenated file.
func TrimLine(line []byte) []byte {
	line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
	return bytes.TrimPrefix(line, []byte(byteOrderMark))
}

// stream checks the output of a decoder.
type stream struct {
	transform.Transformer
	notify  func(string)
	started bool // the decoder has consumed input
}

// Transform implements transform.Transformer.
func (s *stream) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	// The decoder waits for three bytes, but the first line from a terminal or a pipe can be shorter.
	isShortLine := !s.started && len(src) < len(byteOrderMark) && bytes.HasSuffix(src, []byte("\n"))
	written, read, err = s.Transformer.Transform(dst, src, atEOF || isShortLine)
	input, output := src[:read], dst[:written]
	if !s.started && s.notify != nil && !bytes.Equal(bytes.TrimPrefix(input, []byte(byteOrderMark)), output) {
		s.notify("converting the input from UTF-16 to UTF-8")
	}
	s.started = s.started || read > 0
	if hasSubstitutes(input, output) {
		return bytes.Index(output, []byte(replacement)), read, ErrEncoding
	}
	return written, read, err
}
