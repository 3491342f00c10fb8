package linearizability

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
)

// register is where one group stands in one partition: it holds the offset that was committed last. Or it is a transactional id.
type register struct {
	name  string
	ops   []*Operation
	txn   bool
	holds string // what it is about, for who reads a finding
}

// registers sorts what a history has of committed offsets and transactions, in the order of names.
func registers(h History) []*register {
	all := map[string]*register{}
	for i := range h {
		op := &h[i]
		var name string
		switch {
		case op.ofGroup():
			name = fmt.Sprintf("%s of group %s", partName(op), op.Group)
		case op.ofTransaction():
			name = "transactional id " + op.ID
		default:
			continue
		}
		r := all[name]
		if r == nil {
			r = &register{name: name, txn: op.ofTransaction(), holds: "the commits and reads of the group's offset"}
			if r.txn {
				r.holds = "the transactions"
			}
			all[name] = r
		}
		r.ops = append(r.ops, op)
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *register) int { return cmp.Compare(a.name, b.name) })
}

func (o *Operation) ofGroup() bool { return o.Op == Commit || o.Op == Committed }

func partName(o *Operation) string { return fmt.Sprintf("%s-%d", o.Topic, o.Partition) }

// deeds are the operations for Porcupine. A commit whose outcome nobody was told may have come late, or never: it is left
// out if nobody has seen its offset.
func (r *register) deeds() (out []porcupine.Operation) {
	if r.txn {
		return transactionDeeds(r.ops)
	}
	seen := map[int64]bool{}
	for _, op := range r.ops {
		seen[op.Offset] = seen[op.Offset] || op.Op == Committed
	}
	for _, op := range r.ops {
		d := porcupine.Operation{ClientId: op.Process, Input: op, Call: op.Call, Return: op.Return}
		switch {
		case op.Op == Committed || op.Outcome == OK:
			out = append(out, d)
		case op.Outcome == Unknown && seen[op.Offset]:
			d.Return = math.MaxInt64
			out = append(out, d)
		}
	}
	return out
}

func (r *register) model(left *int) porcupine.Model {
	if r.txn {
		return transactionModel(left)
	}
	return porcupine.Model{
		Init: func() any { return int64(NoOffset) },
		Step: func(s, in, _ any) (bool, any) {
			if *left--; *left < 0 {
				return false, s
			}
			if op := in.(*Operation); op.Op == Commit {
				return true, op.Offset
			}
			return s == in.(*Operation).Offset, s
		},
		DescribeOperation: func(in, _ any) string {
			return fmt.Sprintf("%s %d", in.(*Operation).Op, in.(*Operation).Offset)
		},
		DescribeState: func(s any) string { return fmt.Sprintf("committed offset %d", s) },
	}
}

// linearize asks Porcupine for an order in which every answer is what the register held.
func (r *register) linearize(report func(Anomaly, *Operation, string, ...any), draw func(string) (io.WriteCloser, error)) error {
	deeds := r.deeds()
	left := effortLeast + effort*len(deeds)
	model := r.model(&left)
	if porcupine.CheckOperations(model, deeds) {
		return nil
	}
	undecided := left <= 0
	left = effortLeast + effort*len(deeds)
	_, info := porcupine.CheckOperationsVerbose(model, deeds, 0)
	left = math.MaxInt // what it has found is stepped again
	if why, by := stuck(model, deeds, &info); undecided {
		report(Undecided, by, "the linearizability check reached its limit of %d search steps without a result; %s",
			effortLeast+effort*len(deeds), why)
	} else {
		report(Nonlinearizable, by, "%s are not linearizable; %s", r.holds, why)
	}
	if draw == nil {
		return nil
	}
	out, err := draw(r.name)
	if err != nil {
		return err
	}
	if err := visualize(model, info, out); err != nil {
		_ = out.Close()
		return err
	}
	return out.Close()
}
