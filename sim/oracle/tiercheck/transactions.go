package tiercheck

import (
	"fmt"
	"slices"
	"strconv"

	"odradek/disk/object/points"
	"odradek/internal/admin/restore/plan"
	"odradek/sim/oracle"
)

// Transaction is one transaction of an application. It commits its number as the metadata of an offset, in the group
// that has the name of its transactional ID.
type Transaction struct {
	ID     string
	Number int
	// Commits is set before the application asks for the commit.
	Commits bool

	writes       []write
	acknowledged int // its position among the acknowledged commits, starting at 1; 0 if not acknowledged
}

type write struct {
	log   *Log
	value string
}

// Begin registers a new transaction.
func (p *Points) Begin(id string, number int) *Transaction {
	t := &Transaction{ID: id, Number: number}
	p.transactions = append(p.transactions, t)
	return t
}

// Committed is called when the coordinator has acknowledged a commit.
func (p *Points) Committed(t *Transaction) {
	p.acknowledged++
	t.acknowledged = p.acknowledged
}

// Value returns the value of the transaction's ith record.
func (t *Transaction) Value(i int) string { return fmt.Sprintf("%s-%d-%d", t.ID, t.Number, i) }

// Wrote registers a record that the transaction wrote to a topic that is not compacted.
func (t *Transaction) Wrote(l *Log, value string) { t.writes = append(t.writes, write{l, value}) }

// checkTransactions verifies that a restore point contains each transaction, including its offset commit, either
// entirely or not at all.
func (p *Points) checkTransactions(x *Point, point *points.Point, whole *plan.Plan) {
	for _, t := range p.transactions {
		offset := 0
		if at := slices.IndexFunc(whole.Groups, func(g plan.Group) bool { return g.ID == t.ID }); at >= 0 {
			offset, _ = strconv.Atoi(whole.Groups[at].Offsets[0].Metadata)
		}
		var present, absent []string
		for _, w := range t.writes {
			is := func(r oracle.Record) bool { return r.Value == w.value }
			part, _ := point.Partition(w.log.ID)
			deleted := w.log.Committed[:min(w.log.IndexOf(part.LogStart)+1, len(w.log.Committed))]
			if slices.ContainsFunc(x.Records[w.log.ID], is) {
				present = append(present, w.value)
			} else if !slices.ContainsFunc(deleted, func(b *oracle.Entry) bool {
				at := slices.IndexFunc(b.Content, is)
				return at >= 0 && b.Content[at].Offset < part.LogStart
			}) {
				absent = append(absent, w.value)
			}
		}
		earlier := t.acknowledged > 0 && t.acknowledged <= p.atStart.acknowledged
		restored := len(present) > 0 || offset == t.Number
		if (restored || earlier) && (len(absent) > 0 || offset < t.Number || !t.Commits) {
			p.run.Broken("B1", fmt.Sprintf("point %d splits or lacks transaction %d of %s (commit requested: %t, "+
				"acknowledged before the point: %t): it has %v and the offset of transaction %d, but lacks %v",
				x.Number, t.Number, t.ID, t.Commits, earlier, present, offset, absent))
		}
	}
}
