package controller

import (
	"testing"

	"odradek/core/errcode"
)

func TestNamesThatDifferInCase(t *testing.T) {
	codes := map[bool]errcode.Code{false: errcode.None, true: errcode.InvalidTopicException}
	for ignored, want := range codes { // any order
		s := state(t)
		s.Config.IgnoreCase = ignored
		records, _ := s.CreateTopics(brokers(t, 1), create(topic("orders")))
		_, resp := s.CreateTopics(replay(t, brokers(t, 1), records), create(topic("Orders"), topic("a"), topic("A")))
		for i, want := range []errcode.Code{want, errcode.None, want} {
			if got := errcode.Code(resp.Topics[i].ErrorCode); got != want {
				t.Errorf("case ignored: %v; %s gets %v, want %v", ignored, resp.Topics[i].Topic, got, want)
			}
		}
	}
}
