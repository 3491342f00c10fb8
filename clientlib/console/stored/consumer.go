package stored

import (
	"encoding/binary"
	"fmt"
	"strings"
)

// The records of groups of the consumer protocol (KIP-848), which kmsg does not know.
const (
	groupEpoch       = 3
	memberJoined     = 5
	assignmentEpoch  = 6
	memberAssignment = 7
	memberCurrent    = 8
	topicPattern     = 16
)

// flexible reads fields in Kafka's compact encoding. After the first one that is not there all are zero.
type flexible struct {
	b   []byte
	bad bool
}

func (f *flexible) take(n int) []byte {
	if f.bad || n < 0 || n > len(f.b) {
		f.bad = true
		return nil
	}
	taken := f.b[:n]
	f.b = f.b[n:]
	return taken
}

func (f *flexible) short() string {
	n := f.take(2)
	if n == nil {
		return ""
	}
	return string(f.take(int(int16(binary.BigEndian.Uint16(n)))))
}

func (f *flexible) int32() int32 {
	if b := f.take(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// length is that of a text or a list; 0 where there is none, too.
func (f *flexible) length() int {
	n, size := binary.Uvarint(f.b)
	if size <= 0 || n > uint64(len(f.b)) {
		f.bad = true
		return 0
	}
	f.b = f.b[size:]
	return max(int(n)-1, 0)
}

func (f *flexible) text() string { return string(f.take(f.length())) }

func consumerGroup(kind uint16, key, value []byte) (about string, lines []string) {
	k := &flexible{b: key[2:]}
	about = "group " + k.short()
	switch kind {
	case groupEpoch, assignmentEpoch:
	case memberJoined, memberAssignment, memberCurrent:
		about += ", member " + k.short()
	case topicPattern:
		about += ", pattern " + k.short()
	default:
		return "", nil
	}
	if k.bad {
		return "", nil
	}
	if len(value) < 2 {
		return about, nil
	}
	v := &flexible{b: value[2:]}
	switch kind {
	case groupEpoch:
		lines = []string{fmt.Sprintf("group epoch %d", v.int32())}
	case assignmentEpoch:
		lines = []string{fmt.Sprintf("target assignment epoch %d", v.int32())}
	case memberCurrent:
		lines = []string{fmt.Sprintf("member epoch %d", v.int32())}
	case memberAssignment:
		partitions := 0
		for range v.length() {
			v.take(16) // the topic's id
			n := v.length()
			partitions += n
			v.take(4*n + 1) // and no tagged fields
		}
		lines = []string{fmt.Sprintf("partitions assigned: %d", partitions)}
	case memberJoined:
		_, _ = v.text(), v.text() // instance id and rack
		lines = []string{v.text() + " at " + host(v.text())}
		var topics []string
		for range v.length() {
			topics = append(topics, v.text())
		}
		if topics != nil {
			lines = append(lines, "subscribes to "+strings.Join(topics, ", "))
		}
	}
	if v.bad {
		return about, nil
	}
	return about, lines
}
