package ledger

import (
	"fmt"
	"regexp"
	"slices"
	"time"
)

// StallAllowance is the time by which a stall may exceed the stall with Kafka.
const StallAllowance = time.Second

// Result is one cell of the matrix: what one application has experienced in one event with one broker.
type Result struct {
	Acknowledged int
	Lost         int           // acknowledged records that no partition holds
	Repeated     int           // copies of a record beyond the first
	Reordered    int           // records that a partition holds after a record that was sent later
	Stuck        int           // writes that were never answered
	Unread       int           // stored records that the consumer never received
	Failed       []string      // the errors of writes
	Errors       []string      // the consumer's errors, and the exit of the application
	WriteStall   time.Duration // the longest time from a send to its acknowledgement or error
	ReadStall    time.Duration // the longest time from a send until the consumer received the record
	NotExercised string        // why the result says nothing about the event; empty if it does
}

// Rules select what Compare checks in addition to lost, stuck and unread records, and errors.
type Rules struct {
	Repeated, Reordered, Stalls bool
}

// Compare returns a sentence for each way in which a result is worse than the results with Kafka. Some anomalies depend
// on timing, so an anomaly is accepted if any run with Kafka has it. A cell that was not exercised never passes.
func Compare(ours Result, kafka []Result, rules Rules) (findings []string) {
	if ours.NotExercised != "" {
		findings = append(findings, "not exercised: "+ours.NotExercised)
	}
	kafka = slices.DeleteFunc(slices.Clone(kafka), func(r Result) bool { return r.NotExercised != "" })
	if len(kafka) == 0 {
		return append(findings, "not exercised with Kafka")
	}
	count := func(name string, checked bool, of func(Result) int) {
		if checked && of(ours) > 0 && !slices.ContainsFunc(kafka, func(r Result) bool { return of(r) > 0 }) {
			findings = append(findings, fmt.Sprintf("%s: %d, but none with Kafka", name, of(ours)))
		}
	}
	count("lost records", true, func(r Result) int { return r.Lost })
	count("stuck writes", true, func(r Result) int { return r.Stuck })
	count("unread records", true, func(r Result) int { return r.Unread })
	count("failed writes", true, func(r Result) int { return len(r.Failed) })
	count("other errors", true, func(r Result) int { return len(r.Errors) })
	count("repeated records", rules.Repeated, func(r Result) int { return r.Repeated })
	count("reordered records", rules.Reordered, func(r Result) int { return r.Reordered })
	stall := func(name string, of func(Result) time.Duration) {
		var longest time.Duration
		for _, r := range kafka {
			longest = max(longest, of(r))
		}
		if rules.Stalls && of(ours) > longest+StallAllowance {
			findings = append(findings,
				fmt.Sprintf("%s: %.1f s, but %.1f s with Kafka", name, of(ours).Seconds(), longest.Seconds()))
		}
	}
	stall("write stall", func(r Result) time.Duration { return r.WriteStall })
	stall("read stall", func(r Result) time.Duration { return r.ReadStall })
	return findings
}

var timeout = regexp.MustCompile(`(?i)timed?[ _]?out|deadline`)

// WithoutTimeouts returns the result without the errors that a busy machine can cause with any broker.
func (r Result) WithoutTimeouts() Result {
	r.Failed = slices.DeleteFunc(slices.Clone(r.Failed), timeout.MatchString)
	r.Errors = slices.DeleteFunc(slices.Clone(r.Errors), timeout.MatchString)
	return r
}
