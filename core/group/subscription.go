package group

import "encoding/binary"

// What consumers of the classic protocol subscribe to is between them, and Kafka looks into it:
// when it loads a group, too. It passes over bytes that end early. By lengths in them that cannot
// be it fails, and with it the whole partition of __consumer_offsets.

// loadable reports whether Kafka could load a group in which a consumer says this of itself.
func loadable(subscription []byte) bool {
	b := subscription
	count, short := int32(0), len(b) < 6
	if !short {
		count, b = int32(binary.BigEndian.Uint32(b[2:])), b[6:]
	}
	if short || count < 0 || int(count) > len(b) {
		return short
	}
	for range count {
		if len(b) < 2 {
			return true
		}
		n := int(int16(binary.BigEndian.Uint16(b)))
		if b = b[2:]; n < 0 || n > len(b) {
			return false
		}
		b = b[n:]
	}
	return len(b) < 4 || int(int32(binary.BigEndian.Uint32(b))) <= len(b)-4 // the user's data
}
