package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"odradek/internal/base/input/textfile"
)

// lineMax bounds a line where max.request.size is not given: no record can be longer.
const lineMax = 1 << 20

// lines reads lines, and does not hold a command up that is to end: a read from a terminal cannot be interrupted.
type lines struct {
	list chan line
	err  error // set before list closes
}

// line is one of them, or why it cannot be sent.
type line struct {
	text []byte
	err  error
}

// inputLines reads stdin as text, or unchanged apart from the LF separators if binary is set.
func (s *session) inputLines(binary bool) *lines {
	in, most := s.cmd.InOrStdin(), s.config.producer.MaxRequestSize
	if binary {
		return newLines(in, most, func(line []byte) []byte { return bytes.TrimSuffix(line, []byte("\n")) })
	}
	notify := func(message string) { s.say("odradek: %s; to send binary data, use --binary", message) }
	return newLines(textfile.NewReader(in, notify), most, textfile.TrimLine)
}

func newLines(in io.Reader, most int, trim func([]byte) []byte) *lines {
	if most <= 0 {
		most = lineMax
	}
	l := &lines{list: make(chan line, 64)}
	go func() {
		defer close(l.list)
		l.err = readLines(bufio.NewReaderSize(in, 64<<10), most, trim, l.list)
	}()
	return l
}

// readLines passes over what is beyond most bytes of a line.
func readLines(in *bufio.Reader, most int, trim func([]byte) []byte, to chan<- line) error {
	var text []byte
	size := 0
	for {
		piece, err := in.ReadSlice('\n')
		if size += len(piece); size <= most {
			text = append(text, piece...)
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		switch {
		case size > most:
			to <- line{err: fmt.Errorf("the line is longer than the maximum request size of %d bytes (raise it with "+
				"-X max.request.size=BYTES)", most)}
		case err == nil || size > 0 && err == io.EOF:
			to <- line{text: trim(text)}
		}
		text, size = nil, 0
		if err != nil {
			return err
		}
	}
}

// next returns a line, io.EOF after the last.
func (l *lines) next(ctx context.Context) (line, error) {
	select {
	case next, ok := <-l.list:
		if !ok {
			return line{}, l.err
		}
		return next, nil
	case <-ctx.Done():
		return line{}, io.EOF
	}
}
