package console

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"odradek/internal/admin/console/stored"
)

// Limits on the preview of a key or value in a list of records.
const (
	previewBytes = 200
	previewLines = 3
	hexBytes     = 24 // the number of bytes shown of binary data
)

// cell is the preview of a key or value in a list of records.
type cell struct {
	None    string // "null" or "empty" if there is no text
	Text    string
	JSON    bool // Text is JSON, or the start of it
	Clipped bool
	Bytes   int64 // the size of the whole key or value
}

// KeyCell returns the preview of the key.
func (m messageRow) KeyCell() cell {
	if !stored.Coordinators(m.Topic) {
		return preview(m.Key)
	}
	about, _ := stored.Record(m.Topic, m.Key, m.Value)
	return previewStored(about, m.Key)
}

// ValueCell returns the preview of the value.
func (m messageRow) ValueCell() cell {
	if !stored.Coordinators(m.Topic) {
		return preview(m.Value)
	}
	_, lines := stored.Record(m.Topic, m.Key, m.Value)
	return previewStored(strings.Join(lines, ", "), m.Value)
}

// previewStored shows the description of a coordinator's record, or else its bytes.
func previewStored(description string, b []byte) (c cell) {
	switch {
	case len(b) == 0:
		return preview(b)
	case description == "":
		c = previewHex(b)
	default:
		c = preview([]byte(description))
	}
	c.Bytes = int64(len(b))
	return c
}

func preview(b []byte) (c cell) {
	id, rest, framed := splitSchemaID(b)
	switch {
	case b == nil:
		c.None = "null"
	case len(b) == 0:
		c.None = "empty"
	case framed && json.Valid(rest):
		c = previewText(rest)
		c.Text = fmt.Sprintf("schema %d: %s", id, c.Text)
	case framed:
		c = previewHex(rest)
		c.Text = fmt.Sprintf("schema %d, %s", id, c.Text)
	case !readable(b):
		c = previewHex(b)
	default:
		c = previewText(b)
	}
	c.Bytes = int64(len(b))
	return c
}

func previewText(b []byte) (c cell) {
	var compact bytes.Buffer
	if c.JSON = (b[0] == '{' || b[0] == '[') && json.Compact(&compact, b) == nil; c.JSON && bytes.Contains(b, newline) {
		b = compact.Bytes() // the first lines of indented JSON would show almost nothing
	}
	if c.Text = string(b[:min(len(b), previewBytes)]); len(b) > previewBytes {
		c.Text = cutText(b, previewBytes)
	}
	lines := strings.SplitAfterN(c.Text, "\n", previewLines+1)
	if len(lines) > previewLines && lines[previewLines] != "" {
		c.Text = strings.TrimSuffix(strings.Join(lines[:previewLines], ""), "\n")
	}
	if c.Clipped = len(c.Text) < len(b); c.Clipped {
		c.Text += "…"
	}
	return c
}

var newline = []byte("\n")

func previewHex(b []byte) cell {
	c := cell{Text: strconv.Itoa(len(b)) + " bytes: " + hex.EncodeToString(b[:min(len(b), hexBytes)])}
	if c.Clipped = len(b) > hexBytes; c.Clipped {
		c.Text += "…"
	}
	return c
}
