package queues

import (
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
)

// headerPrefix begins the names of the headers that a broker adds to a dead letter.
const headerPrefix = "__dlq.errors."

// Origin identifies the record that became a dead letter.
type Origin struct {
	clientlib.LogPosition
	Group string
}

// OriginOf returns the origin of a dead letter, or nil if the record is not a dead letter. A header occurs twice if the
// source record was itself a dead letter. In that case, OriginOf uses the later header.
func OriginOf(r *clientlib.Consumed) *Origin {
	values := map[string]string{}
	for _, h := range r.Headers {
		if name, ok := strings.CutPrefix(h.Key, headerPrefix); ok {
			values[name] = string(h.Value)
		}
	}
	partition, badPartition := strconv.ParseUint(values["partition"], 10, 31)
	offset, badOffset := strconv.ParseUint(values["offset"], 10, 63)
	if badPartition != nil || badOffset != nil || values["topic"] == "" || values["group"] == "" {
		return nil
	}
	o := &Origin{Group: values["group"]}
	o.Topic, o.Partition, o.Offset = values["topic"], int32(partition), int64(offset)
	return o
}

func originalHeaders(letter *clientlib.Consumed) []clientlib.Header {
	return slices.DeleteFunc(slices.Clone(letter.Headers),
		func(h clientlib.Header) bool { return strings.HasPrefix(h.Key, headerPrefix) })
}
