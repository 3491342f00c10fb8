package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

func TestCreateTopicsReportsErrorsInKafkasOrder(t *testing.T) {
	zeros := func(t *kmsg.CreateTopicsRequestTopic) { t.NumPartitions, t.ReplicationFactor = 0, 0 }
	for want, asked := range map[errcode.Code]kmsg.CreateTopicsRequestTopic{
		errcode.InvalidRequest:           topic("__cluster_metadata"),
		errcode.InvalidConfig:            topic("a", zeros, set("no.such", "1")),
		errcode.InvalidReplicationFactor: topic("a", zeros),
	} {
		_, resp := state(t).CreateTopics(brokers(t, 1), create(asked))
		if got := errcode.Code(resp.Topics[0].ErrorCode); got != want {
			t.Errorf("%+v: got %v, want %v", asked, got, want)
		}
	}
}
