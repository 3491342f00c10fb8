package runtime

import (
	"odradek/core/contract"
	"odradek/node/loglevel"
)

var decisionNames = map[contract.Rule]string{contract.RuleRefuses: "reject-batch", contract.RuleLags: "shrink-isr",
	contract.RuleCaughtUp: "expand-isr", contract.RuleRebalances: "rebalance", contract.RuleRemoves: "remove-member"}

func (n *Node) logsDecisions() bool {
	return n.levels.Debugs(loglevel.Replica) || n.levels.Debugs(loglevel.Group)
}

// logReasons logs the reasons that the core gave for its replica and group decisions in the latest batch of events.
func (n *Node) logReasons() {
	for _, r := range n.fx.Reasons {
		if r.Group != "" {
			n.log.Debug("group-decision", "decision", decisionNames[r.Rule], "group", r.Group, "member", r.Member,
				"reason", r.Because)
			continue
		}
		topic := r.Stream.Topic.String()
		if t, ok := n.Image().TopicByID(r.Stream.Topic); ok {
			topic = t.Name
		}
		args := []any{"decision", decisionNames[r.Rule], "topic", topic, "partition", r.Stream.Partition}
		if r.Rule != contract.RuleRefuses {
			args = append(args, "broker", int(r.Node))
		}
		n.log.Debug("replica-decision", append(args, "reason", r.Because)...)
	}
}
