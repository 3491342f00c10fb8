package group

import "encoding/binary"

// The subscription of a classic consumer is nominally opaque, but Kafka parses it, also when it loads a group. Kafka
// tolerates truncated data. An impossible length, however, makes it fail to load the whole partition of
// __consumer_offsets.

// kafkaCanLoad reports whether Kafka could load a group that contains this subscription.
func kafkaCanLoad(subscription []byte) bool {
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
	return len(b) < 4 || int(int32(binary.BigEndian.Uint32(b))) <= len(b)-4 // the length of the user data
}
