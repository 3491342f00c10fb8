package proto

import (
	"cmp"
	"slices"

	"odradek/core/record"
)

// FirstTimestamps finds, for each of the sorted offsets, the first data record at or after it in the
// batches of a Fetch response. It returns the timestamps of these records, as far as the batches
// contain them, and the offset after the last complete batch, or NoOffset if there is none.
func FirstTimestamps(codec record.Codec, topic string, partition int32, batches []byte, offsets []int64) (
	found []record.UnixMillis, next record.Offset, err error) {
	next = record.NoOffset
	for it := record.StoredBatches(batches); it.Next(); {
		next = it.Batch.NextOffset()
	}
	chunk := Chunk{Topic: topic, Partition: partition, from: record.Offset(offsets[0]), data: batches}
	records, err := chunk.Records(codec, nil)
	for _, offset := range offsets {
		i, _ := slices.BinarySearchFunc(records, offset, func(r Received, offset int64) int {
			return cmp.Compare(int64(r.Offset), offset)
		})
		if i == len(records) {
			break
		}
		found = append(found, records[i].Timestamp)
	}
	return found, next, err
}
