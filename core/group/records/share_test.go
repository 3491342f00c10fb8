package records

import (
	"bytes"
	"testing"

	"odradek/core/record"
)

// The bytes follow Kafka's schema of ShareGroupStatePartitionMetadataValue. A round trip would not notice a field that
// is missing in both directions.
func TestSharePartitionsHaveKafkasFormat(t *testing.T) {
	const topic = "01000000000000000000000000000000" + "0274" // the topic ID and name
	id := record.UUID{1}
	got := Encode(&SharePartitions{Initialized: []ShareTopic{{ID: id, Name: "t", Partitions: []int32{3}}},
		Initializing: []ShareTopic{}, Deleting: []ShareTopic{{ID: id, Name: "t"}}})
	want := fromHex(t, "0000"+"01"+"02"+topic+"0200000003"+"00"+"02"+topic+"00"+"00")
	if !bytes.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}
