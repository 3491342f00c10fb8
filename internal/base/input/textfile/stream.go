package textfile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\ufeff"

// ErrEncoding is wrapped by the errors for a stream that cannot be decoded.
var ErrEncoding = errors.New("cannot decode the input")

// mark is a byte-order mark.
type mark struct {
	bytes    string
	encoding string
	order    binary.ByteOrder // Set for UTF-16.
}

// marks lists UTF-32 first, because its little-endian mark starts with the mark of UTF-16.
var marks = []mark{
	{"\xff\xfe\x00\x00", "UTF-32", nil},
	{"\x00\x00\xfe\xff", "UTF-32", nil},
	{"\xff\xfe", "UTF-16", binary.LittleEndian},
	{"\xfe\xff", "UTF-16", binary.BigEndian},
	{byteOrderMark, "UTF-8", nil},
}

func markOf(content []byte) *mark {
	for i := range marks {
		if bytes.HasPrefix(content, []byte(marks[i].bytes)) {
			return &marks[i]
		}
	}
	return nil
}

// NewReader returns a reader for line-based input. It removes a leading byte-order mark and converts UTF-16 to UTF-8.
// Input without a mark passes through unchanged. The reader never waits for more than the current line.
//
// If notify is not nil, the first Read calls it when the input is UTF-16 or appears to be.
func NewReader(in io.Reader, notify func(message string)) io.Reader {
	if notify == nil {
		notify = func(string) {}
	}
	return &stream{in: bufio.NewReaderSize(in, 64<<10), notify: notify}
}

// TrimLine removes the line ending from a line of NewReader, and the byte-order mark of a concatenated file.
func TrimLine(line []byte) []byte {
	line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
	return bytes.TrimPrefix(line, []byte(byteOrderMark))
}

type stream struct {
	in      *bufio.Reader
	notify  func(string)
	started bool
	order   binary.ByteOrder // Set if the input is UTF-16.
	decoded bytes.Buffer
	err     error
}

func (s *stream) Read(p []byte) (int, error) {
	if !s.started {
		s.started = true
		s.detect()
	}
	if s.order == nil && s.err == nil {
		return s.in.Read(p)
	}
	for s.err == nil && (s.decoded.Len() == 0 || s.decoded.Len() < len(p) && s.in.Buffered() >= utf8.UTFMax) {
		var r rune
		if r, s.err = s.readRune(); s.err == nil {
			s.decoded.WriteRune(r)
		}
	}
	if s.decoded.Len() > 0 {
		return s.decoded.Read(p)
	}
	return 0, s.err
}

// detect consumes the byte-order mark. It reads another byte only while the input can still be a mark.
func (s *stream) detect() {
	head, err := s.in.Peek(1)
	for err == nil && startsLongerMark(head) {
		head, err = s.in.Peek(len(head) + 1)
	}
	m := markOf(head)
	switch {
	case m == nil && err != nil: // The input ended or failed, and a terminal would not report that again.
		s.decoded.Write(head)
		s.err = err
	case m == nil:
		if buffered, _ := s.in.Peek(s.in.Buffered()); looksLikeUTF16(buffered) {
			s.notify("the input appears to be UTF-16 without a byte-order mark and is not converted; save it as UTF-8")
		}
	case m.encoding == "UTF-32":
		s.err = fmt.Errorf("%w: UTF-32 is not supported; save the input as UTF-8", ErrEncoding)
	default:
		_, _ = s.in.Discard(len(m.bytes))
		if s.order = m.order; s.order != nil {
			s.notify("converting the input from UTF-16 to UTF-8")
		}
	}
}

func startsLongerMark(head []byte) bool {
	for _, m := range marks {
		if len(m.bytes) > len(head) && strings.HasPrefix(m.bytes, string(head)) {
			return true
		}
	}
	return false
}

// looksLikeUTF16 reports whether every second byte at the start of the input is zero, as it is for Latin text.
func looksLikeUTF16(head []byte) bool {
	const sample = 8
	if len(head) < sample {
		return false
	}
	for i := 1; i < sample; i++ {
		if (head[i] == 0) == (head[i-1] == 0) {
			return false
		}
	}
	return true
}

// readRune decodes one UTF-16 character. Invalid input is an error, because a replacement character would lose data.
func (s *stream) readRune() (rune, error) {
	first, err := s.readUnit()
	if err != nil || !utf16.IsSurrogate(first) {
		return first, err
	}
	second, err := s.readUnit()
	if err != nil && err != io.EOF {
		return 0, err
	}
	if r := utf16.DecodeRune(first, second); r != utf8.RuneError {
		return r, nil
	}
	return 0, fmt.Errorf("%w: it starts as UTF-16 but contains the unpaired surrogate %#x", ErrEncoding, first)
}

func (s *stream) readUnit() (rune, error) {
	unit, err := s.in.Peek(2)
	if len(unit) == 1 && err == io.EOF {
		err = fmt.Errorf("%w: it starts as UTF-16 but ends within a character", ErrEncoding)
	}
	if err != nil {
		return 0, err
	}
	r := rune(s.order.Uint16(unit))
	_, err = s.in.Discard(2)
	return r, err
}
