package contract

import (
	"odradek/core/record"
	"odradek/core/stream"
)

// The core reports the reasons for its decisions only if Effects.Explain is set, by a replay or by the log level DEBUG.
// Otherwise a reason costs only a branch, so its text can be detailed. Reasons never affect decisions, which means that
// a newly added reason also explains older recordings.

// Rule identifies a kind of decision.
type Rule uint8

// These are the decisions that report reasons.
const (
	RuleRefuses    Rule = iota + 1 // a batch for Stream is rejected
	RuleLags                       // Node should leave the ISR of Stream
	RuleCaughtUp                   // Node should join the ISR of Stream
	RuleRebalances                 // Group rebalances, caused by Member if that is set
	RuleRemoves                    // Member is removed from Group
)

// Reason explains a decision of a Step.
type Reason struct {
	Rule    Rule
	Stream  stream.ID
	Node    record.NodeID
	Group   string
	Member  string
	Because string // the explanation for operators, with the deciding values
}
