package runtime

import (
	"slices"
	"sync"
	"weak"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// allTopicsCache builds the list of all topics once for a burst of Metadata requests. It serves one metadata image. Its
// entries are weak, so they take no memory after the burst.
type allTopicsCache struct {
	query func(*contract.Request) (kmsg.Response, bool)

	mu        sync.Mutex
	responses map[allTopicsKey]weak.Pointer[kmsg.MetadataResponse]
}

// allTopicsKey holds everything besides the image that decides a response before it is authorized.
type allTopicsKey struct {
	listener, address                  string
	version                            int16
	clusterOperations, topicOperations bool
}

// answer implements wire.Env.Query. The caller may change a response and its topics, but not their partitions.
func (c *allTopicsCache) answer(r *contract.Request) (kmsg.Response, bool) {
	req, ok := r.Body.(*kmsg.MetadataRequest)
	if !ok || req.Topics != nil {
		return c.query(r)
	}
	key := allTopicsKey{r.Listener, r.Address, req.Version, req.IncludeClusterAuthorizedOperations,
		req.IncludeTopicAuthorizedOperations}
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := c.responses[key].Value()
	if cached == nil {
		resp, ok := c.query(r)
		if !ok {
			return nil, false
		}
		if c.responses == nil {
			c.responses = map[allTopicsKey]weak.Pointer[kmsg.MetadataResponse]{}
		}
		cached = resp.(*kmsg.MetadataResponse)
		c.responses[key] = weak.Make(cached)
	}
	own := *cached
	own.Topics = slices.Clone(cached.Topics)
	return &own, true
}
