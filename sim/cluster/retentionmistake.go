package cluster

import (
	"fmt"
	"slices"
	"strconv"

	"odradek/core/contract"
	"odradek/core/image"
)

const defaultRetentionKey = "log.retention.ms"

// RetentionMistake is a mistake in the configuration file of a node.
type RetentionMistake string

// The mistakes.
const (
	NoMistake        RetentionMistake = ""
	OmittedRetention RetentionMistake = "no line for " + defaultRetentionKey
	ShortRetention   RetentionMistake = defaultRetentionKey + "=1"
)

func (m RetentionMistake) apply(entries []contract.KeyValue) []contract.KeyValue {
	switch m {
	case OmittedRetention:
		return slices.DeleteFunc(entries, func(kv contract.KeyValue) bool { return kv.Key == defaultRetentionKey })
	case ShortRetention:
		return append(entries, contract.KeyValue{Key: defaultRetentionKey, Value: "1"})
	}
	return entries
}

// checkDefaultRetention checks that a RetentionMistake does not change the default of a serving broker (oracle R9).
func (n *Node) checkDefaultRetention() {
	img := n.P.Fx.Publish
	if img == nil || n.RetentionMistake == NoMistake || !n.Serving() || !n.Cfg.Broker {
		return
	}
	for _, broker := range []string{"", strconv.Itoa(int(n.Self()))} {
		if _, ok := img.ConfigValue(image.ResourceBroker, broker, defaultRetentionKey); ok {
			return
		}
	}
	if want, _ := n.defaultRetention(); n.Cfg.At(img).Topic.RetentionMs != want {
		n.W.Fail(Correctness, "R9", fmt.Sprintf("%s applies a default retention of %d ms instead of %d ms, because "+
			"its configuration has %s", n.Name, n.Cfg.At(img).Topic.RetentionMs, want, n.RetentionMistake))
	}
}
