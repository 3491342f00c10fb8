package linearizability

import (
	"fmt"
	"math"

	"github.com/anishathalye/porcupine"
)

// A transactional id is a register, too: it holds which process has it, and which transaction is open. Who takes it ends what the one before has open, and that one can commit nothing any
// more (fencing).

// holder is what such a register holds.
type holder struct {
	process int    // that has the id; noProcess: nobody
	open    uint64 // 0: nothing
}

const noProcess = -1

func (o *Operation) ofTransaction() bool {
	switch o.Op {
	case TxnInit, TxnBegin, TxnCommit, TxnAbort, TxnRead:
		return true
	}
	return false
}

// transaction is which one an operation is about; 0: none.
func (o *Operation) transaction() uint64 {
	if len(o.Values) == 0 {
		return 0
	}
	return o.Values[0]
}

// transactionDeeds are the operations of a transactional id for Porcupine. A commit without an answer was carried out, at some time before somebody read what it commits, or it is left out: then
// it was not, or came when nobody could tell. What was read of a transaction whose commit nobody asked for, or which was told to be aborted, stays: it has no place in any order.
func transactionDeeds(ops []*Operation) (out []porcupine.Operation) {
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

func transactionModel(left *int) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return holder{process: noProcess} },
		Step: func(s, in, _ any) (bool, any) {
			if *left--; *left < 0 {
				return false, s
			}
			return s.(holder).step(in.(*Operation))
		},
		DescribeOperation: func(in, _ any) string {
			op := in.(*Operation)
			return fmt.Sprintf("%s %d by process %d", op.Op, op.transaction(), op.Process)
		},
		DescribeState: func(s any) string {
			return fmt.Sprintf("client process %d owns the transactional ID; the open transaction has the number %d "+
				"(0 means none)",
				s.(holder).process, s.(holder).open)
		},
	}
}

// step reports whether an operation may come next, and what it makes of the register.
func (h holder) step(op *Operation) (bool, holder) {
	mine := h.process == op.Process
	switch op.Op {
	case TxnInit:
		return true, holder{process: op.Process}
	case TxnBegin: // by itself: who was replaced has not heard of it yet
		if mine {
			h.open = op.transaction()
		}
		return true, h
	case TxnCommit:
		return mine && h.open == op.transaction(), holder{process: h.process}
	case TxnAbort: // the coordinator may have done it long ago
		if mine && h.open == op.transaction() {
			h.open = 0
		}
		return true, h
	}
	return false, h
}
