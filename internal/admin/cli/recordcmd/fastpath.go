package recordcmd

import (
	"encoding/base64"
	"encoding/json/jsontext"
	"strconv"
	"strings"
)

// scanExported decodes a line that has exactly the layout that an export writes, several times faster than package
// jsonfile. For any other line, it returns false and leaves the diagnosis to that package.
func scanExported(line string, j *recordJSON) bool {
	s := lineScanner{rest: line}
	s.expect(`{"topic":`)
	j.Topic = s.text()
	j.Partition = new(int32(s.integer(`,"partition":`, 32)))
	j.Offset = new(s.integer(`,"offset":`, 64))
	j.Timestamp = new(s.integer(`,"timestamp":`, 64))
	j.Key, j.KeyBase64 = s.data(`,"key":`, `,"keyBase64":`)
	j.Value, j.ValueBase64 = s.data(`,"value":`, `,"valueBase64":`)
	if s.accept(`,"headers":[`) {
		for more := true; more; more = s.accept(",") {
			var h headerJSON
			h.Key, h.KeyBase64 = s.data(`{"key":`, `,"keyBase64":`)
			h.Value, h.ValueBase64 = s.data(`,"value":`, `,"valueBase64":`)
			s.expect("}")
			j.Headers = append(j.Headers, h)
		}
		s.expect("]")
	}
	return !s.failed && s.rest == "}"
}

// lineScanner consumes a line from the left. After a mismatch, it accepts nothing more.
type lineScanner struct {
	rest   string
	failed bool
}

func (s *lineScanner) accept(literal string) (found bool) {
	if !s.failed {
		s.rest, found = strings.CutPrefix(s.rest, literal)
	}
	return found
}

func (s *lineScanner) expect(literal string) { s.failed = !s.accept(literal) }

// integer consumes a field that another field follows.
func (s *lineScanner) integer(prefix string, bits int) int64 {
	s.expect(prefix)
	digits, _, _ := strings.Cut(s.rest, ",")
	n, err := strconv.ParseInt(digits, 10, bits)
	s.failed = s.failed || err != nil || strconv.FormatInt(n, 10) != digits
	s.rest = s.rest[len(digits):]
	return n
}

func (s *lineScanner) text() (text string) {
	start, escaped := s.rest, false
	s.expect(`"`)
	for i := 1; !s.failed && i < len(start) && start[i] >= ' '; i++ {
		switch start[i] {
		case '\\':
			escaped = true
			i++
		case '"':
			if text, s.rest = start[1:i], start[i+1:]; escaped {
				unquoted, err := jsontext.AppendUnquote(nil, start[:i+1])
				text, s.failed = string(unquoted), err != nil
			}
			return text
		}
	}
	s.failed = true
	return ""
}

// data consumes a text field, and the Base64 field that can follow it.
func (s *lineScanner) data(textPrefix, binaryPrefix string) (text *string, binary []byte) {
	if s.expect(textPrefix); !s.accept("null") {
		text = new(s.text())
	}
	if s.accept(binaryPrefix) {
		var err error
		binary, err = base64.StdEncoding.DecodeString(s.text())
		s.failed = s.failed || err != nil
	}
	return text, binary
}
