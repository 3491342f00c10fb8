package telemetry

import (
	"encoding/json"
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// summariesTag is the tagged field that requests client summaries in a ListConfigResources request, and holds them as
// JSON in the response. That API is used because it requires the appropriate permission, and because it also lists the
// subscriptions.
const summariesTag uint32 = 10_071

// Summary describes one client for the console. A negative figure is one that the client does not report.
type Summary struct {
	Instance, ClientID, Software, Version, Host, Principal string

	Silent           time.Duration // the time since the client's latest telemetry request
	RecordsPerSecond float64
	LatencyMs        float64 // the highest of the client's average latencies
	Errors           float64 // records that a producer failed to send
}

// SummariesRequest returns the request that lists the subscriptions and one broker's clients.
func SummariesRequest() *kmsg.ListConfigResourcesRequest {
	req := &kmsg.ListConfigResourcesRequest{ResourceTypes: []int8{int8(kmsg.ConfigResourceTypeClientMetrics)}}
	req.UnknownTags.Set(summariesTag, nil)
	return req
}

// Summaries returns the clients in a response. ok is false if the broker does not collect telemetry.
func Summaries(resp *kmsg.ListConfigResourcesResponse) (clients []Summary, ok bool) {
	data, ok := api.Tagged(&resp.UnknownTags, summariesTag)
	ok = ok && json.Unmarshal(data, &clients) == nil
	return clients, ok
}

func (r *Receiver) addSummaries(resp kmsg.Response) {
	var all []Summary
	for _, c := range r.snapshot() {
		if !c.terminated {
			all = append(all, c.summary())
		}
	}
	data, _ := json.Marshal(all) // it has only text and finite numbers
	resp.(*kmsg.ListConfigResourcesResponse).UnknownTags.Set(summariesTag, data)
}

func (c *client) summary() Summary {
	out := Summary{c.instance.String(), c.clientID, c.software, c.version, c.host, c.principal, time.Since(c.lastSeen),
		-1, -1, -1}
	for key, s := range c.series { // any order: takes maxima. A client's total is at least its value for one topic.
		if math.IsNaN(s.value) || math.IsInf(s.value, 0) {
			continue
		}
		switch name, _, _ := strings.Cut(strings.TrimPrefix(key, "kafka_client_"), "\x00"); name {
		case "producer_record_send_rate", "consumer_fetch_manager_records_consumed_rate":
			out.RecordsPerSecond = max(out.RecordsPerSecond, s.value)
		case "producer_request_latency_avg", "producer_node_request_latency_avg", "consumer_node_request_latency_avg",
			"consumer_fetch_manager_fetch_latency_avg":
			out.LatencyMs = max(out.LatencyMs, s.value)
		case "producer_record_error_total":
			out.Errors = max(out.Errors, s.value)
		}
	}
	return out
}
