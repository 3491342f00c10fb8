package contract

import (
	"odradek/core/record"
	"odradek/core/stream"
)

// A core explains itself only when Effects.Explain is set, by a replay or by the log level DEBUG. So reasons
// cost a branch, may be as long as is useful, and one that is added today explains a recording of last
// month. They decide nothing.

// Rule names what was decided.
type Rule uint8

// The rules that give reasons.
const (
	RuleRefuses    Rule = iota + 1 // a batch for Stream
	RuleLags                       // Node is to leave the ISR of Stream
	RuleCaughtUp                   // Node is to enter it
	RuleRebalances                 // Group; Member is who causes it, if anybody does
	RuleRemoves                    // Member from Group
)

// Reason is why a Step has decided something.
type Reason struct {
	Rule    Rule
	Stream  stream.ID
	Node    record.NodeID
	Group   string
	Member  string
	Because string // in the words of the manual, with the numbers that decided
}
