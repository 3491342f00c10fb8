package cli

import (
	"strings"
)

// The values that brokers report, by which a listing can be filtered.
const (
	groupTypes  = "classic, consumer, share, streams"
	groupStates = "Stable, Empty, PreparingRebalance, CompletingRebalance, Assigning, Reconciling, NotReady, Dead, " +
		"Unknown"

	transactionStates = "Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort, " +
		"PrepareEpochFence, Dead, Unknown"
)

// checkChoices trims the values of a filter, and rejects one that could match nothing.
func checkChoices(flag string, values []string, choices string) error {
	for i := range values {
		values[i] = strings.TrimSpace(values[i])
		if !matchesAny(strings.Split(choices, ", "), values[i]) {
			return usagef("invalid --%s %s: expected one of %s", flag, values[i], choices)
		}
	}
	return nil
}
