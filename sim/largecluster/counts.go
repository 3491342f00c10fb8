package largecluster

import (
	"strings"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/record"
)

// Counts is the work of the whole cluster in one scenario. The same Plan always gives the same Counts.
type Counts struct {
	Milliseconds int64 `json:"simulated_ms"` // simulated time until the cluster has converged

	Records      int64 `json:"records"` // records appended to the metadata log
	Batches      int64 `json:"batches"`
	LogBytes     int64 `json:"log_bytes"`
	LargestBatch int64 `json:"largest_batch_bytes"`

	Metadata    Traffic `json:"metadata"`    // the quorum, metadata fetches and requests to the controller
	Replication Traffic `json:"replication"` // replica fetches, which carry no records

	ControllerSteps int64 `json:"controller_steps"`
	BrokerSteps     int64 `json:"broker_steps"`
}

// Traffic counts requests between nodes, and the bytes of the requests and their responses.
type Traffic struct {
	Requests int64 `json:"requests"`
	Bytes    int64 `json:"bytes"`
}

// StepTimes is the cost of the steps of one role, as the Timer measured it. It varies between runs.
type StepTimes struct {
	TotalNanos   int64  `json:"total_ns"`
	LongestNanos int64  `json:"longest_ns"`
	LongestEvent string `json:"longest_event"` // the input of the longest step
}

// Result is the outcome of one scenario.
type Result struct {
	Scenario string `json:"scenario"`
	Counts
	Controllers StepTimes `json:"controller_time"`
	Brokers     StepTimes `json:"broker_time"`
}

// Timer measures steps. The simulation never depends on its results.
type Timer interface {
	// Start is called before a step.
	Start()
	// Stop is called after the step, and returns its cost in nanoseconds.
	Stop() int64
}

func (r *Result) addStep(p *process, ev *contract.Event, nanos int64) {
	steps, times := &r.ControllerSteps, &r.Controllers
	if p.broker {
		steps, times = &r.BrokerSteps, &r.Brokers
	}
	*steps++
	if times.TotalNanos += nanos; nanos > times.LongestNanos {
		times.LongestNanos, times.LongestEvent = nanos, describe(ev)
	}
}

func (r *Result) addBatch(b *record.Batch) {
	r.Batches++
	r.Records += int64(b.Count)
	r.LogBytes += int64(b.Size)
	r.LargestBatch = max(r.LargestBatch, int64(b.Size))
}

func (r *Result) addMessage(lane contract.Lane, size int, request bool) {
	t := &r.Metadata
	if lane.Fetches() {
		t = &r.Replication
	}
	if t.Bytes += int64(size); request {
		t.Requests++
	}
}

func describe(ev *contract.Event) string {
	switch {
	case ev.Kind == contract.EvRequest:
		return ev.Request.Key.String() + " request"
	case ev.Kind == contract.EvAnswered && ev.Answer != nil:
		return api.Key(ev.Answer.Key()).String() + " response"
	}
	kind, _, _ := strings.Cut(string(ev.Append(nil)), " ")
	return kind
}
