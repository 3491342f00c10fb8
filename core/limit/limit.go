// Package limit scales down the size limits of the broker for tests. A simulated cluster has a few partitions and a
// few kilobytes of data, so with production limits no job would ever need a second step, request or buffer.
package limit

// Scale is how many times each limit is halved. The zero value keeps the production limits.
type Scale uint8

// Of returns a scaled limit, which is at least 1.
func (s Scale) Of(limit int) int { return max(limit>>s, 1) }

// minBytes leaves space for the header of a record batch.
const minBytes = 256

// Bytes returns a scaled limit on a number of bytes.
func (s Scale) Bytes(limit int64) int64 { return max(limit>>s, minBytes) }
