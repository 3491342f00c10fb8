package runtime

import (
	"odradek/core/errcode"
	"odradek/core/record"
)

// Schemas gives the node the registered schemas for broker-side validation.
type Schemas interface {
	// Snapshot returns a checker for the schemas that are known now, without blocking. If quick is set, the checker is
	// for the network event loop: it reports a schema that is not parsed yet as unknown instead of parsing it.
	Snapshot(quick bool) record.SchemaChecker
	// CatchUp waits, for a bounded time, until snapshots contain every acknowledged schema.
	CatchUp() error
	// Count receives the final result of each batch of a validated topic.
	Count(topic string, rejection *record.Refusal)
}

// checkerFor returns the checker that a policy needs, if any.
func (n *Node) checkerFor(p *record.Policy, quick bool) record.SchemaChecker {
	if !p.Schemas.Enabled() || n.schemas == nil {
		return nil
	}
	return n.schemas.Snapshot(quick)
}

func (n *Node) countValidation(p *record.Policy, rejection *record.Refusal) {
	if p.Schemas.Enabled() && n.schemas != nil {
		n.schemas.Count(p.Schemas.Topic, rejection)
	}
}

// prepare validates a batch on its connection's goroutine. A producer may use a schema right after registering it on
// another node, so an unknown schema is rejected only after the node has caught up with the schemas topic.
func (n *Node) prepare(
	p *record.Policy, data []byte, frame record.FrameID,
) (b record.Batch, rejection *record.Refusal) {
	defer func() { n.countValidation(p, rejection) }()
	b, rejection = n.prepareOnce(p, data, frame)
	if rejection == nil || !rejection.UnknownSchema {
		return b, rejection
	}
	if err := n.schemas.CatchUp(); err != nil {
		return record.Batch{}, &record.Refusal{Code: errcode.RequestTimedOut,
			Message: "cannot read the topic " + n.cfg.Registry.Topic + " for schema validation: " + err.Error()}
	}
	return n.prepareOnce(p, data, frame)
}
