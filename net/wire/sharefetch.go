package wire

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/stream"
)

// ShareFetching reports whether the request in flight is a ShareFetch.
func (c *Conn) ShareFetching() bool { return c.InFlight() > 0 && c.slots[c.head].key == api.ShareFetch }

// appendShareFetchResponse writes the body of a ShareFetch response, versions 1 and 2, without the
// records. Like appendFetchResponse, it returns where the file ranges belong and their total size.
func appendShareFetchResponse(dst []byte, cuts []cut, r *contract.Reply) ([]byte, []cut, int64) {
	resp, records := r.Body.(*kmsg.ShareFetchResponse), r.Records
	dst = appendI16(appendI32(dst, r.ThrottleMs), resp.ErrorCode)
	dst = appendI32(appendOptional(dst, resp.ErrorMessage), resp.AcquisitionLockTimeoutMillis)
	dst = appendLength(dst, len(resp.Topics), true)
	var recordBytes int64
	for i := range resp.Topics {
		t := &resp.Topics[i]
		dst = appendLength(append(dst, t.TopicID[:]...), len(t.Partitions), true)
		for j := range t.Partitions {
			p, size := &t.Partitions[j], stream.SizeOf(records[j])
			dst = appendOptional(appendI16(appendI32(dst, p.Partition), p.ErrorCode), p.ErrorMessage)
			dst = appendOptional(appendI16(dst, p.AcknowledgeErrorCode), p.AcknowledgeErrorMessage)
			dst = appendNoTags(appendI32(appendI32(dst, p.CurrentLeader.LeaderID), p.CurrentLeader.LeaderEpoch), true)
			if dst = appendLength(dst, int(size), true); size > 0 {
				cuts, recordBytes = append(cuts, cut{len(dst), records[j]}), recordBytes+size
			}
			dst = appendLength(dst, len(p.AcquiredRecords), true)
			for _, a := range p.AcquiredRecords {
				dst = appendI64(appendI64(dst, a.FirstOffset), a.LastOffset)
				dst = appendNoTags(appendI16(dst, a.DeliveryCount), true)
			}
			dst = appendNoTags(dst, true)
		}
		dst, records = appendNoTags(dst, true), records[len(t.Partitions):]
	}
	dst = appendLength(dst, len(resp.NodeEndpoints), true)
	for _, n := range resp.NodeEndpoints {
		dst = appendI32(appendString(appendI32(dst, n.NodeID), n.Host, true), n.Port)
		dst = appendNoTags(appendOptional(dst, n.Rack), true)
	}
	return appendNoTags(dst, true), cuts, recordBytes
}

// appendOptional writes a compact nullable string.
func appendOptional(dst []byte, s *string) []byte {
	if s == nil {
		return append(dst, 0)
	}
	return appendString(dst, *s, true)
}

// shareFetchedBytes estimates the size of a ShareFetch response.
func shareFetchedBytes(r *contract.Reply) int64 {
	const head, partition = 20, 40
	sum := int64(head)
	for _, extents := range r.Records {
		sum += partition + stream.SizeOf(extents)
	}
	return sum
}
