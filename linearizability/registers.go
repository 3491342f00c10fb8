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

// register is one object whose operations are checked for linearizability. It is either a group's committed offset for
// one partition, or a transactional ID.
type register struct {
	name    string
	ops     []*Operation
	txn     bool
	subject string // describes the operations in a finding
}

// registers groups the offset and transaction operations of a history by register, sorted by name.
func registers(h History) []*register {
	all := map[string]*register{}
	for i := range h {
		op := &h[i]
		var name string
		switch {
		case op.isOffsetOp():
			name = fmt.Sprintf("%s of group %s", partName(op), op.Group)
		case op.isTxnOp():
			name = "transactional id " + op.ID
		default:
			continue
		}
		r := all[name]
		if r == nil {
			r = &register{name: name, txn: op.isTxnOp(), subject: "the commits and reads of the group's offset"}
			if r.txn {
				r.subject = "the transactions"
			}
			all[name] = r
		}
		r.ops = append(r.ops, op)
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *register) int { return cmp.Compare(a.name, b.name) })
}

func (o *Operation) isOffsetOp() bool { return o.Op == Commit || o.Op == Committed }

func partName(o *Operation) string { return fmt.Sprintf("%s-%d", o.Topic, o.Partition) }

// operations converts the register's operations for Porcupine. A commit with an unknown outcome may have taken effect
// late or never, so it is left out unless a read returned its offset.
func (r *register) operations() (out []porcupine.Operation) {
	if r.txn {
		return transactionOps(r.ops)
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

func (r *register) model(budget *int) porcupine.Model {
	if r.txn {
		return transactionModel(budget)
	}
	return porcupine.Model{
		Init: func() any { return int64(NoOffset) },
		Step: func(s, in, _ any) (bool, any) {
			if *budget--; *budget < 0 {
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

// linearize asks Porcupine for an order of the operations in which every response matches the register's state.
func (r *register) linearize(
	report func(Anomaly, *Operation, string, ...any), createPage func(string) (io.WriteCloser, error),
) error {
	ops := r.operations()
	budget := effortLeast + effort*len(ops)
	model := r.model(&budget)
	if porcupine.CheckOperations(model, ops) {
		return nil
	}
	undecided := budget <= 0
	budget = effortLeast + effort*len(ops)
	_, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	budget = math.MaxInt // Remove the limit, because the partial result is replayed through the model.
	if why, by := stuck(model, ops, &info); undecided {
		report(Undecided, by, "the linearizability check reached its limit of %d search steps without a result; %s",
			effortLeast+effort*len(ops), why)
	} else {
		report(Nonlinearizable, by, "%s are not linearizable; %s", r.subject, why)
	}
	if createPage == nil {
		return nil
	}
	out, err := createPage(r.name)
	if err != nil {
		return err
	}
	if err := visualize(model, info, out); err != nil {
		_ = out.Close()
		return err
	}
	return out.Close()
}
