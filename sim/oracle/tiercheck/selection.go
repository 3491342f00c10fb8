package tiercheck

import (
	"slices"

	"odradek/internal/admin/restore/plan"
	"odradek/sim/mark"
)

// checkSelection verifies that a restore point restores no excluded topic, and that a complete restore point restores
// every other topic that has existed since the restore point began (oracle B1).
func (p *Points) checkSelection(x *Point, whole *plan.Plan) {
	for _, l := range p.logs {
		restored := slices.ContainsFunc(whole.Topics, func(t plan.Topic) bool {
			return slices.Contains(t.Streams, l.ID)
		})
		_, existed := p.atStart.image.TopicByID(l.ID.Topic)
		_, exists := p.Image.TopicByID(l.ID.Topic)
		switch excluded := l.Topic == p.Excluded; {
		case excluded && restored:
			p.fail("B1", l, "point %d restores a topic that is excluded from the backup", x.Number)
		case excluded:
			p.run.Reach(mark.PointExcludesTopic)
		case existed && exists && !restored && !x.Partial:
			p.fail("B1", l, "point %d lacks a topic that is not excluded from the backup", x.Number)
		}
	}
}
