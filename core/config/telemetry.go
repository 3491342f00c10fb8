package config

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"odradek/core/errcode"
)

// Telemetry configures how a broker receives client metrics (KIP-714).
type Telemetry struct {
	Enabled  bool
	MaxBytes int32
	Endpoint string // the OTLP/HTTP endpoint; if empty, the broker does not forward the metrics
}

const telemetryEndpointKey = "client.telemetry.otlp.endpoint"

func (n *Node) readTelemetry(v *values) error {
	n.Telemetry = Telemetry{v.flag("client.telemetry.enable"), int32(v.long("telemetry.max.bytes")),
		v.text(telemetryEndpointKey)}
	scheme, rest, _ := strings.Cut(n.Telemetry.Endpoint, "://")
	valid := (scheme == "http" || scheme == "https") && rest != "" && !strings.ContainsAny(rest, "@ ")
	if n.Telemetry.Endpoint != "" && !valid {
		return keyErr(telemetryEndpointKey, "%s must be a URL without credentials, such as "+
			"http://localhost:4318/v1/metrics", telemetryEndpointKey)
	}
	return nil
}

// MaxSubscriptions is the maximum number of client metrics subscriptions in a cluster.
const MaxSubscriptions = 1000

// SubscriptionKeys are the configs of a CLIENT_METRICS resource.
var SubscriptionKeys = []Key{
	{Name: "interval.ms", Type: Int, Default: "300000", Min: math.MinInt32, Max: math.MaxInt32,
		Doc: "Interval in milliseconds at which clients push their metrics, from 100 to 3600000."},
	{Name: "match", Type: List, Doc: "Conditions that a client must meet, each as ATTRIBUTE=REGEX."},
	{Name: "metrics", Type: List, Doc: "Prefixes of the requested metric names, or * for all metrics."},
}

// ClientAttributes are the names that a subscription can match.
var ClientAttributes = []string{"client_instance_id", "client_id", "client_software_name", "client_software_version",
	"client_source_address", "client_source_port"}

// Subscription requests metrics from the clients that it matches.
type Subscription struct {
	Metrics    []string
	IntervalMs int32
	patterns   []*regexp.Regexp // in the order of ClientAttributes; nil: any value
}

// ParseSubscription parses the configs of a subscription. If they are invalid, it returns an error and Kafka's error
// code for it.
func ParseSubscription(entries []Entry) (*Subscription, errcode.Code, error) {
	for _, e := range entries {
		if _, known := Find(SubscriptionKeys, e.Key); !known {
			return nil, errcode.InvalidRequest,
				fmt.Errorf("unknown client metrics config %q: expected metrics, interval.ms or match", e.Key)
		}
	}
	v, err := parse(SubscriptionKeys, entries)
	if err != nil {
		return nil, errcode.InvalidConfig, err
	}
	items := func(key string) []string {
		return strings.FieldsFunc(v.text(key), func(r rune) bool { return r == ',' })
	}
	s := &Subscription{items("metrics"), int32(v.long("interval.ms")), make([]*regexp.Regexp, len(ClientAttributes))}
	if s.IntervalMs < 100 || s.IntervalMs > 3_600_000 {
		return nil, errcode.InvalidRequest,
			fmt.Errorf("interval.ms is %d, but must be between 100 and 3600000 (1 hour)", s.IntervalMs)
	}
	for _, condition := range items("match") {
		name, pattern, _ := strings.Cut(condition, "=")
		i := slices.Index(ClientAttributes, trim(name))
		if i < 0 || pattern == "" || strings.Contains(pattern, "=") {
			return nil, errcode.InvalidConfig, fmt.Errorf("invalid match %q: expected ATTRIBUTE=REGEX, with one of %s",
				condition, strings.Join(ClientAttributes, ", "))
		}
		if s.patterns[i], err = regexp.Compile(trim(pattern)); err != nil {
			return nil, errcode.InvalidConfig, fmt.Errorf("invalid match %q: %w", condition, err)
		}
		s.patterns[i].Longest()
	}
	return s, errcode.None, nil
}

// Matches reports whether each pattern matches the whole of its value. The values are in the order of ClientAttributes.
func (s *Subscription) Matches(values []string) bool {
	for i, pattern := range s.patterns {
		if pattern != nil && !slices.Equal(pattern.FindStringIndex(values[i]), []int{0, len(values[i])}) {
			return false
		}
	}
	return true
}

// SubscriptionSettings lists every config of a subscription with these entries.
func SubscriptionSettings(entries []Entry) (out []Setting) {
	for i := range SubscriptionKeys {
		k := &SubscriptionKeys[i]
		from := Synonym{Name: k.Name, Value: k.Default, Source: FromDefault, Unlisted: true}
		if value, set := lookup(entries, k.Name); set {
			from = Synonym{Name: k.Name, Value: k.Read(value), Source: FromClientMetrics}
		}
		out = append(out, Setting{Key: k, Synonyms: []Synonym{from}})
	}
	return out
}
