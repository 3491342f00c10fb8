package console

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/clientlib"
	"odradek/internal/admin/console/stored"
)

const shownBytes = 4 << 10 // bytes of a value shown by default

// messageRow is a record in a list.
type messageRow struct {
	*clientlib.Consumed
	Fate string // aborted or open; empty if read_committed consumers get the record
}

// splitSchemaID strips the schema registry framing from a value: a zero byte and a four-byte schema ID. A value of
// exactly eight bytes is assumed to be a Java long.
func splitSchemaID(b []byte) (schema uint32, rest []byte, ok bool) {
	if len(b) < 6 || len(b) == 8 || b[0] != 0 {
		return 0, b, false
	}
	if schema = binary.BigEndian.Uint32(b[1:]); schema == 0 { // schema IDs start at 1
		return 0, b, false
	}
	return schema, b[5:], true
}

func readable(b []byte) bool {
	return utf8.Valid(b) && !bytes.ContainsFunc(b, func(r rune) bool { return r < ' ' && r != '\n' && r != '\t' && r != '\r' })
}

// cutText truncates text to at most n bytes, at a character boundary.
func cutText(b []byte, n int) string {
	for n > 0 && !utf8.RuneStart(b[n]) {
		n--
	}
	return string(b[:n])
}

// shownPart is a key, value or header as the record page displays it.
type shownPart struct {
	Name  string
	Kind  string // null, empty, JSON, text or binary, after the schema ID if any
	Words string // the decoded form of a coordinator's record
	Text  string
	Bytes int
	Cut   bool

	Schema string // the ID or GUID with which it was decoded
}

// showValue is like showPart, but recognizes the schema registry framing.
func showValue(name string, b []byte, whole bool) shownPart {
	schema, rest, ok := splitSchemaID(b)
	p := showPart(name, rest, whole)
	if !ok {
		return p
	}
	if p.Kind == "text" { // an Avro length prefix can look like a character
		p.Kind, p.Text = "binary", hex.Dump(rest[:len(p.Text)])
	}
	p.Kind = fmt.Sprintf("schema %d, %s", schema, p.Kind)
	return p
}

func showPart(name string, b []byte, whole bool) shownPart {
	p := shownPart{Name: name, Bytes: len(b)}
	var pretty bytes.Buffer
	switch {
	case b == nil:
		p.Kind = "null"
		return p
	case len(b) == 0:
		p.Kind = "empty"
		return p
	case !readable(b):
		p.Kind, p.Cut = "binary", !whole && len(b) > shownBytes
		if p.Cut {
			b = b[:shownBytes]
		}
		p.Text = hex.Dump(b)
		return p
	// json.Indent changes only white space, so numbers keep all their digits.
	case (b[0] == '{' || b[0] == '[') && json.Indent(&pretty, b, "", "  ") == nil:
		p.Kind, b = "JSON", pretty.Bytes()
	default:
		p.Kind = "text"
	}
	if p.Cut = !whole && len(b) > shownBytes; p.Cut {
		p.Text = cutText(b, shownBytes)
	} else {
		p.Text = string(b)
	}
	return p
}

type recordPage struct {
	*clientlib.Consumed
	Parts   []shownPart // key and value
	Headers []shownPart
	Codec   string
	Txn     bool
	Asked   string      // the requested offset, if no record has it
	Last    bool        // this is the last record of the partition
	Missed  *searchMiss // set if a search found no further match
	Decoder decoder
	params  url.Values
}

func (p *recordPage) command() command {
	return odradek("consume", p.Topic).with("-p", strconv.Itoa(int(p.Partition)),
		"--from", strconv.FormatInt(p.Offset, 10), "-n", "1", "-o", "json").with(p.Decoder.flags()...)
}

var codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

func (c *Console) record(w http.ResponseWriter, r *http.Request, s *session) error {
	q := r.URL.Query()
	var missed *searchMiss
	if direction := q.Get("hit"); direction != "" {
		to, noMatch, err := c.nextMatch(r, s, direction)
		if err != nil {
			return err
		}
		if missed = noMatch; missed == nil {
			http.Redirect(w, r, to, http.StatusSeeOther)
			return nil
		}
	}
	found, end, err := s.readRecord(r)
	if err != nil {
		return err
	}
	whole := q.Has("whole")
	page := &recordPage{Consumed: found, Codec: "unknown", Txn: found.Attributes&16 != 0, Last: found.Offset+1 >= end,
		Missed: missed, params: searchParams(q)}
	page.Decoder = s.decoder(r)
	if stored.Coordinators(found.Topic) {
		key, value := showPart("key", found.Key, whole), showPart("value", found.Value, whole)
		about, lines := stored.Record(found.Topic, found.Key, found.Value)
		key.Words, value.Words = about, strings.Join(lines, "\n")
		page.Parts = []shownPart{key, value}
	} else {
		page.Parts = page.Decoder.show(found, whole)
	}
	if codec := int(found.Attributes & 7); codec < len(codecs) {
		page.Codec = codecs[codec]
	}
	for _, h := range found.Headers {
		page.Headers = append(page.Headers, showPart(h.Key, h.Value, whole))
	}
	if asked := q.Get("offset"); asked != strconv.FormatInt(found.Offset, 10) {
		page.Asked = asked
	}
	return c.show(w, r, s, "record", found.Topic+"-"+strconv.Itoa(int(found.Partition))+" at "+strconv.FormatInt(found.Offset, 10), page)
}

// save serves a key or value as a download. The browser must not render it, because a producer may have written HTML to
// the topic.
func (c *Console) save(w http.ResponseWriter, r *http.Request, s *session) error {
	found, _, err := s.readRecord(r)
	if err != nil {
		return err
	}
	part, content := r.URL.Query().Get("part"), found.Value
	switch part {
	case "value":
	case "key":
		content = found.Key
	default:
		return badRequest("invalid URL parameter part=%s: expected key or value", part)
	}
	name := strings.Join([]string{found.Topic, strconv.Itoa(int(found.Partition)), strconv.FormatInt(found.Offset, 10), part}, "-") + ".bin"
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
	_, err = w.Write(content)
	return err
}

// JSON reports whether the text is JSON, or the start of it.
func (p shownPart) JSON() bool { return strings.HasSuffix(p.Kind, "JSON") }

// Bytes64 returns the size of the part.
func (p shownPart) Bytes64() int64 { return int64(p.Bytes) }

func (p *recordPage) address(path string, offset int64, more ...string) string {
	q := url.Values{}
	if path == "/record" {
		q = maps.Clone(p.params)
	}
	q.Set("topic", p.Topic)
	q.Set("partition", strconv.Itoa(int(p.Partition)))
	q.Set("offset", strconv.FormatInt(offset, 10))
	for i := 0; i < len(more); i += 2 {
		q.Set(more[i], more[i+1])
	}
	return path + "?" + q.Encode()
}

// The following methods return the URLs and offsets for the links of the record page.
func (p *recordPage) At(offset int64) string  { return p.address("/record", offset) }
func (p *recordPage) Before() int64           { return p.Offset - 1 }
func (p *recordPage) After() int64            { return p.Offset + 1 }
func (p *recordPage) Whole() string           { return p.address("/record", p.Offset, "whole", "1") }
func (p *recordPage) Raw() string             { return p.address("/record", p.Offset, "raw", "1") }
func (p *recordPage) Save(part string) string { return p.address("/save", p.Offset, "part", part) }
func (p *recordPage) Again() string           { return p.address("/produce", p.Offset) }
