package linearizability

import (
	"fmt"
	"math"

	"github.com/anishathalye/porcupine"
)

// A transactional ID is also modeled as a register. Its state is the process that owns the ID and the open transaction.
// A process that takes over the ID aborts its predecessor's open transaction, and the predecessor can no longer commit
// (fencing).

// txnState is the state of such a register.
type txnState struct {
	process int    // owner of the ID, or noProcess
	open    uint64 // open transaction, or 0
}

const noProcess = -1

func (o *Operation) isTxnOp() bool {
	switch o.Op {
	case TxnInit, TxnBegin, TxnCommit, TxnAbort, TxnRead:
		return true
	}
	return false
}

// transaction returns the transaction that an operation refers to, or 0.
func (o *Operation) transaction() uint64 {
	if len(o.Values) == 0 {
		return 0
	}
	return o.Values[0]
}

// transactionOps converts the operations of a transactional ID for Porcupine. A commit with an unknown outcome must
// have taken effect before the first read of its records. Without such a read it is left out, because it either did not
// happen or had no visible effect.
//
// A read of a transaction that was never committed, or was reported as aborted, is kept. It fits into no valid order,
// so the check fails.
func transactionOps(ops []*Operation) (out []porcupine.Operation) {
	read := map[uint64]*Operation{}
	for _, op := range ops {
		if op.Op == TxnRead {
			if first := read[op.transaction()]; first == nil || op.Return < first.Return {
				read[op.transaction()] = op
			}
		}
	}
	for _, op := range ops {
		d := porcupine.Operation{ClientId: op.Process, Input: op, Call: op.Call, Return: op.Return}
		if d.Return < 0 {
			d.Return = math.MaxInt64
		}
		seen := read[op.transaction()]
		switch {
		case op.Op == TxnRead:
			continue
		case op.Op == TxnCommit && seen != nil && op.Outcome != Fail && seen.Return >= op.Call:
			d.Return = min(d.Return, seen.Return)
			delete(read, op.transaction())
		case op.Outcome != OK:
			continue
		}
		out = append(out, d)
	}
	for _, op := range ops {
		if op.Op == TxnRead && read[op.transaction()] == op {
			out = append(out, porcupine.Operation{ClientId: op.Process, Input: op, Call: op.Call, Return: op.Return})
		}
	}
	return out
}

func transactionModel(budget *int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return txnState{process: noProcess} },
		Step: func(s, in, _ any) (bool, any) {
			if *budget--; *budget < 0 {
				return false, s
			}
			return s.(txnState).step(in.(*Operation))
		},
		DescribeOperation: func(in, _ any) string {
			op := in.(*Operation)
			return fmt.Sprintf("%s %d by process %d", op.Op, op.transaction(), op.Process)
		},
		DescribeState: func(s any) string {
			return fmt.Sprintf("client process %d owns the transactional ID; the open transaction has the number %d "+
				"(0 means none)",
				s.(txnState).process, s.(txnState).open)
		},
	}
}

// step reports whether op is valid in this state, and returns the next state.
func (h txnState) step(op *Operation) (bool, txnState) {
	mine := h.process == op.Process
	switch op.Op {
	case TxnInit:
		return true, txnState{process: op.Process}
	case TxnBegin: // Begin is local, so it also succeeds for a process that does not know yet that it is fenced.
		if mine {
			h.open = op.transaction()
		}
		return true, h
	case TxnCommit:
		return mine && h.open == op.transaction(), txnState{process: h.process}
	case TxnAbort: // The coordinator may have aborted the transaction long ago.
		if mine && h.open == op.transaction() {
			h.open = 0
		}
		return true, h
	}
	return false, h
}
