package store

import (
	"slices"

	"odradek/core/contract"
)

// The core relies on receiving a log's Truncated and Swapped events in the order of execution. The write stage, the
// directory stage and swaps each report their own events after they release dirMu, so a stage that could overtake a
// truncation waits until that truncation is reported.

func hasTruncated(events []contract.Event) bool {
	return slices.ContainsFunc(events, func(ev contract.Event) bool { return ev.Kind == contract.EvTruncated })
}

// reportWriteEvents delivers the events that write has returned to the core, like tell. It also wakes the stages that
// wait for a truncation to be reported.
func (l *lane) reportWriteEvents(events []contract.Event) []contract.Event {
	truncated := hasTruncated(events)
	events = l.tell(events)
	if truncated {
		l.queueMu.Lock()
		l.unreported--
		l.reported.Broadcast()
		l.queueMu.Unlock()
	}
	return events
}

// awaitTruncations blocks until all executed truncations have been reported to the core.
func (l *lane) awaitTruncations() {
	l.queueMu.Lock()
	defer l.queueMu.Unlock()
	for l.unreported > 0 {
		l.reported.Wait()
	}
}
