package telemetry

import (
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"odradek/core/config"
	"odradek/core/image"
)

// defaultInterval is how often a client without a subscription asks for one.
const defaultInterval = 5 * time.Minute

// subscriptions caches the parsed CLIENT_METRICS configs.
type subscriptions struct {
	at         image.At
	configs    [][]config.Entry
	parsed     []*config.Subscription
	generation int // increases with each change
}

// assignment is the union of the subscriptions that match a client.
type assignment struct {
	metrics        []string
	interval       time.Duration
	subscriptionID int32 // the same on every broker
}

func (s *subscriptions) update(img *image.Image) {
	if s.generation > 0 && img.At() == s.at {
		return
	}
	var configs [][]config.Entry
	for _, name := range img.Configured(image.ResourceClientMetrics) {
		configs = append(configs, config.Entries(img, image.ResourceClientMetrics, name))
	}
	if s.at = img.At(); s.generation > 0 && slices.EqualFunc(configs, s.configs, slices.Equal) {
		return
	}
	s.configs, s.parsed, s.generation = configs, nil, s.generation+1
	for _, entries := range configs {
		// A Kafka controller may have stored a pattern that only Java supports. It matches no client.
		if parsed, _, err := config.ParseSubscription(entries); err == nil {
			s.parsed = append(s.parsed, parsed)
		}
	}
}

func (s *subscriptions) assign(who *identity) assignment {
	a, attributes, matched := assignment{interval: defaultInterval}, who.attributes(), false
	for _, sub := range s.parsed {
		if !sub.Matches(attributes) {
			continue
		}
		if interval := time.Duration(sub.IntervalMs) * time.Millisecond; !matched || interval < a.interval {
			a.interval = interval
		}
		a.metrics, matched = append(a.metrics, sub.Metrics...), true
	}
	slices.Sort(a.metrics)
	if a.metrics = slices.Compact(a.metrics); slices.Contains(a.metrics, "*") {
		a.metrics = []string{"*"}
	}
	a.subscriptionID = int32(crc32.ChecksumIEEE(fmt.Append(nil, a.metrics, a.interval, who.instance)))
	return a
}
