package api

import "github.com/twmb/franz-go/pkg/kmsg"

// The tagged fields of the schema registry. A response has one only if the request has the same
// tag, so other clients receive the same bytes as from Apache Kafka.
const (
	// TagExpectedOffset makes a partition of a Produce request conditional: the leader appends the
	// batch only if its log end offset equals this int64.
	TagExpectedOffset uint32 = 10_000
	// TagConditionalAppend announces in ApiVersions that the broker honors TagExpectedOffset. It is empty.
	TagConditionalAppend uint32 = 10_000
	// TagRegistryURL holds the URL of the responding broker's schema registry in DescribeCluster.
	TagRegistryURL uint32 = 10_004
)

// Tagged returns the value of a tagged field.
func Tagged(tags *kmsg.Tags, tag uint32) (value []byte, ok bool) {
	tags.Each(func(key uint32, data []byte) {
		if key == tag {
			value, ok = data, true
		}
	})
	return value, ok
}
