package mask

import (
	"bytes"
	"encoding/binary"
)

// Members of a classic group exchange opaque bytes. For consumers, the coordinator parses the topics and partitions in
// them. It only compares the rest, so the rest can be masked.

// Subscription masks the protocol metadata of a joining member.
func (m *Masks) Subscription(b []byte) []byte {
	if m.Blank || len(b) == 0 {
		return m.Zeros(b)
	}
	c := cursor{b: bytes.Clone(b)}
	version := c.head()
	for n := c.count(); n > 0 && !c.bad; n-- {
		c.take(c.number(2))
	}
	m.scramble(c.take(max(c.number(4), 0)))
	if version >= 1 {
		c.partitions()
	}
	if version >= 2 {
		c.take(4) // the generation
	}
	if version >= 3 {
		c.take(max(c.number(2), 0)) // the rack
	}
	m.scramble(c.b[c.at:])
	return c.b
}

// Assignment masks the assignment that a group leader sends to a member.
func (m *Masks) Assignment(b []byte) []byte {
	if m.Blank || len(b) == 0 {
		return m.Zeros(b)
	}
	c := cursor{b: bytes.Clone(b)}
	c.head()
	c.partitions()
	m.scramble(c.take(max(c.number(4), 0)))
	m.scramble(c.b[c.at:])
	return c.b
}

// cursor skips over the fields that are kept. It stops after the first invalid length, so that parsing the masked data
// fails at the same place.
type cursor struct {
	b   []byte
	at  int
	bad bool
}

// head reads the version. Data that is too short to contain a list does not come from a consumer.
func (c *cursor) head() int {
	c.bad = len(c.b) < 6
	return c.number(2)
}

func (c *cursor) take(n int) []byte {
	if c.bad = c.bad || n < 0 || n > len(c.b)-c.at; c.bad {
		return nil
	}
	c.at += n
	return c.b[c.at-n : c.at]
}

func (c *cursor) number(size int) int {
	switch b := c.take(size); len(b) {
	case 2:
		return int(int16(binary.BigEndian.Uint16(b)))
	case 4:
		return int(int32(binary.BigEndian.Uint32(b)))
	}
	return 0
}

func (c *cursor) count() int {
	n := c.number(4)
	c.bad = c.bad || n < -1 || n > len(c.b)-c.at
	return n
}

func (c *cursor) partitions() {
	for n := c.count(); n > 0 && !c.bad; n-- {
		c.take(c.number(2))
		c.take(4 * max(c.count(), 0))
	}
}
