package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// listings are the read-only requests whose responses grow with the cluster instead of with the request.
var listings = []api.Key{api.OffsetFetch, api.DescribeGroups, api.ListGroups, api.DescribeACLs, api.DescribeConfigs,
	api.DescribeLogDirs, api.DescribeDelegationToken, api.ListPartitionReassignments, api.DescribeClientQuotas,
	api.DescribeUserSCRAM, api.DescribeProducers, api.DescribeTransactions, api.ListTransactions,
	api.ConsumerGroupDescribe, api.ListConfigResources, api.DescribeTopicPartitions, api.ShareGroupDescribe,
	api.DescribeShareGroupOffsets, api.StreamsGroupDescribe}

// smallMetadataPartitions is the number of partitions up to which a Metadata response is small: about 20 KB.
const smallMetadataPartitions = 500

// Lists reports whether a request only reads state, and may have a response that is far larger than the request. It
// belongs to the reading half.
func (c *Conn) Lists(env *Env, f Frame) bool {
	if f.Key != api.Metadata {
		return slices.Contains(listings, f.Key)
	}
	if served, ok := c.served(env, f.Key); !ok || f.Version < served.Min || f.Version > served.Max || !c.LoggedIn() {
		return false
	}
	cur := cursor{b: f.Data}
	readHeader(&cur, flexible(f.Key, f.Version))
	if cur.err != nil {
		return false
	}
	body, err := decodeBody(f.Key, f.Version, cur.b)
	if err != nil {
		return false
	}
	req := body.(*kmsg.MetadataRequest)
	if req.Topics == nil || req.Version == 0 && len(req.Topics) == 0 {
		return true
	}
	partitions := 0
	for i := 0; i < len(req.Topics) && env.Image != nil; i++ {
		t, ok := env.Image.TopicByID(req.Topics[i].TopicID)
		if name := req.Topics[i].Topic; !ok && name != nil {
			t, ok = env.Image.Topic(*name)
		}
		if ok {
			partitions += len(t.Partitions)
		}
	}
	return partitions > smallMetadataPartitions
}

// sizeHint estimates the encoded size of a large response. Growing its buffer step by step would allocate five times as
// much.
func sizeHint(resp kmsg.Response) (bytes int) {
	if metadata, ok := resp.(*kmsg.MetadataResponse); ok {
		for i := range metadata.Topics {
			if p := metadata.Topics[i].Partitions; len(p) > 0 {
				bytes += 100 + len(p)*(26+8*len(p[0].Replicas)+4*len(p[0].OfflineReplicas))
			}
		}
	}
	return bytes
}

const (
	// pieceBytes is the memory of a Piece and its part of a cut.
	pieceBytes = 96
	// piecesKept is the number of pieces for which a connection keeps memory: those of a Fetch of 256 partitions.
	piecesKept = 513
)

// releaseResponse drops the buffers of the previous response unless the next one is likely to need them. Only Produce
// and Fetch responses follow each other closely.
func (c *Conn) releaseResponse() {
	if cap(c.out) > c.outLimit || len(c.pieces) > piecesKept {
		c.out, c.cuts, c.pieces = nil, nil, nil
	}
}

// Trim releases the buffers of the answering half. Like Next, it invalidates the previous Outgoing.
func (c *Conn) Trim() {
	c.out, c.cuts, c.pieces = nil, nil, nil
	if c.InFlight() == 0 {
		c.slots, c.head = nil, 0
	}
}

// BufferBytes returns the memory of the buffers that a connection keeps between requests, including that of its
// FrameReader. It belongs to the answering half.
func (c *Conn) BufferBytes() int { return scratchSize + cap(c.out) + cap(c.pieces)*pieceBytes }
