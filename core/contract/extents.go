package contract

import "odradek/core/stream"

// Extents yields the file ranges that a response contains, in order.
func (r *Reply) Extents(yield func(stream.Extent) bool) {
	for i := 0; r.Fetch != nil && i < len(r.Fetch.Partitions); i++ {
		for _, x := range r.Fetch.Partitions[i].Extents {
			if !yield(x) {
				return
			}
		}
	}
	for _, extents := range r.Records {
		for _, x := range extents {
			if !yield(x) {
				return
			}
		}
	}
}
