package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/request"
	"odradek/sim/cluster"
	"odradek/sim/requests"
)

// internalTopicTuner gives the coordinator topics small segments as soon as they exist. They are then compacted while
// groups and transactional IDs come and go, and coordinators load logs with gaps.
type internalTopicTuner struct {
	pacing
	client *Client
	topics []string // topics that have not been altered yet
}

func (c *Client) addTopicTuner() {
	s := &internalTopicTuner{client: c, topics: []string{config.GroupsTopic}}
	if c.W.Opt.Txns.Version > 0 {
		s.topics = append(s.topics, config.TransactionsTopic)
	}
	c.add("w", s)
}

func (s *internalTopicTuner) Poll(now Time) kmsg.Request {
	w := s.client.W
	if s.waits(now) || len(s.topics) == 0 || !s.client.known || w.Phase != cluster.PhaseSafety {
		return nil
	}
	s.busy, s.nextAt = true, now+200*Millisecond
	set := []string{"internal.segment.bytes", fmt.Sprint(w.Opt.Hardships.SegmentBytes), "min.cleanable.dirty.ratio",
		"0.1"}
	if w.Alone() && w.Opt.Seed%2 == 0 { // With several replicas, one that was offline could bring deleted keys back.
		set = append(set, "delete.retention.ms", "0")
	}
	return alterTopic(s.topics[0], set...)
}

// alterTopic builds a request that sets topic properties. set alternates keys and values.
func alterTopic(topic string, set ...string) *kmsg.IncrementalAlterConfigsRequest {
	return requests.Version(1, requests.AlterTopic(topic, set...))
}

func (s *internalTopicTuner) Answered(_ kmsg.Request, resp kmsg.Response) {
	if s.busy = false; request.FirstErrorCode(resp) == errcode.None {
		s.topics = s.topics[1:]
	}
}
