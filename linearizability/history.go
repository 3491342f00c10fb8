// Package linearizability judges what clients of a partitioned log did and were told: histories, recorded by the simulator or by any real client. Two
// judges look at each history, independent of each other and of the broker, of which this package imports nothing: the anomalies of
// Jepsen's kafka workload (jepsen.tests.kafka), found without a search, and Porcupine, which looks for an order in which a single log could have done it
// all (Herlihy and Wing, "Linearizability", 1990).
package linearizability

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// Kind is what an operation is.
type Kind string

const (
	Client  Kind = "client"  // says what Process was promised; before its first produce
	Produce Kind = "produce" // Values were sent in this order; acknowledged at Offset, if Outcome is ok
	Poll    Kind = "poll"    // Process read on from position Offset to position Next and got Values at Offsets
	Seek    Kind = "seek"    // the position of Process was set to Offset, by itself or by a reset that it was told of; NoOffset: to where nobody knows
	Latest  Kind = "latest"  // the end of the partition is asked for: Offset
	End     Kind = "end"     // the log lost what its settings allow to be lost, or jumped: it ends at Offset now
	Damaged Kind = "damaged" // the offsets from Offset to Next are refused: their disk lost them, and the log says so
	// Of a consumer group, in a partition:
	Commit    Kind = "commit"    // Offset was committed
	Committed Kind = "committed" // it was asked for: Offset; NoOffset if there is none
	// Of a transactional id; Values has the transaction's number:
	TxnInit   Kind = "txn-init"   // Process has taken the id, and whoever had it before is fenced
	TxnBegin  Kind = "txn-begin"  // Process has begun a transaction
	TxnCommit Kind = "txn-commit" // it asked for the commit
	TxnAbort  Kind = "txn-abort"  // it was told that the transaction is aborted
	TxnRead   Kind = "txn-read"   // who reads what is committed had something of it

	Final Kind = "final" // the whole partition, read when everything was over: Offset is its start, Next its end
)

// Outcome is how a produce ended.
type Outcome string

const (
	OK      Outcome = "ok"      // acknowledged, or sent with acks=0
	Fail    Outcome = "fail"    // surely not written
	Unknown Outcome = "unknown" // nobody knows: no answer came
)

// NoOffset stands where an offset is not known: acks=0, or a seek to the end.
const NoOffset = -1

// Operation is one line of a history. Offset and Next are offsets of records, Call and Return numbers in the order of what happened (events of a
// simulation, nanoseconds of one clock): closed intervals, so equal numbers mean at the same time. Return is -1 for what never ended.
type Operation struct {
	Op        Kind      `json:"op"`
	Process   int       `json:"process"` // what one of these sends to a partition it sends in the order of Call, what it reads there in that of Return
	Topic     string    `json:"topic,omitempty"`
	Partition int32     `json:"partition"`
	Group     string    `json:"group,omitempty"` // of Commit and Committed
	ID        string    `json:"id,omitempty"`    // the transactional id
	Call      int64     `json:"call"`
	Return    int64     `json:"return"`
	Since     int64     `json:"since,omitempty"` // of an acknowledged produce: when the connection was made on which the answer came; 0: it is not known
	Outcome   Outcome   `json:"outcome,omitempty"`
	Acks      int16     `json:"acks,omitempty"`
	Offset    int64     `json:"offset"`
	Next      int64     `json:"next,omitempty"`
	Offsets   []int64   `json:"offsets,omitempty"`
	Values    []uint64  `json:"values,omitempty"` // each is sent once in a history
	Guarantee Guarantee `json:"guarantee,omitempty"`
}

// History is a set of operations, in any order.
type History []Operation

// Write writes a history as JSON lines.
func (h History) Write(w io.Writer) error {
	out := bufio.NewWriter(w)
	enc := json.NewEncoder(out)
	for i := range h {
		if err := enc.Encode(&h[i]); err != nil {
			return err
		}
	}
	return out.Flush()
}

// check finds what no recorder may write.
func (o *Operation) check() error {
	switch {
	case o.Return >= 0 && o.Return < o.Call:
		return fmt.Errorf("the operation's \"return\" time (%d) is earlier than its \"call\" time (%d)",
			o.Return, o.Call)
	case o.Op == Client:
		return o.Guarantee.check()
	case o.isTxnOp():
		return o.checkTransaction()
	case o.Topic == "":
		return errors.New("\"topic\" is missing or empty")
	case o.Return < 0 && o.Op != Produce && o.Op != Commit:
		return errors.New("this operation never returned (\"return\" is negative), which is allowed only for produce " +
			"and commit; remove the operation from the history")
	case o.isOffsetOp() && o.Group == "":
		return errors.New("\"group\" is missing or empty")
	}
	switch o.Op {
	case Produce:
		return o.checkProduce()
	case Poll, Final:
		return o.checkRead()
	case Damaged:
		if o.Next <= o.Offset {
			return fmt.Errorf("the offset range %d to %d is empty: \"next\" must be greater than \"offset\"",
				o.Offset, o.Next)
		}
	case Commit:
		return o.checkOutcome()
	case Seek, Latest, End, Committed:
	default:
		return errors.New("\"op\" must be one of client, produce, poll, seek, latest, end, damaged, commit, " +
			"committed, final, txn-init, txn-begin, txn-commit, txn-abort, txn-read")
	}
	return nil
}

func (o *Operation) checkTransaction() error {
	switch {
	case o.ID == "":
		return errors.New("\"id\" (the transactional ID) is missing or empty")
	case o.Op != TxnInit && (len(o.Values) != 1 || o.Values[0] == 0):
		return errors.New("\"values\" must contain exactly one transaction number, which must not be 0")
	case o.Return < 0 && o.Op != TxnCommit:
		return errors.New("this operation never returned (\"return\" is negative), which among transaction " +
			"operations is allowed only for txn-commit; remove the operation from the history")
	}
	return o.checkOutcome()
}

func (o *Operation) checkProduce() error {
	if len(o.Values) == 0 {
		return errors.New("\"values\" is missing or empty")
	}
	return o.checkOutcome()
}

func (o *Operation) checkOutcome() error {
	switch {
	case o.Outcome != OK && o.Outcome != Fail && o.Outcome != Unknown:
		return fmt.Errorf("invalid outcome %q: must be ok, fail or unknown", o.Outcome)
	case o.Return < 0 && o.Outcome != Unknown:
		return fmt.Errorf("an operation that never returned must have the outcome unknown, not %s", o.Outcome)
	}
	return nil
}

func (o *Operation) checkRead() error {
	switch {
	case len(o.Offsets) != len(o.Values):
		return fmt.Errorf("\"offsets\" has %d entries and \"values\" has %d; the lengths must be equal",
			len(o.Offsets), len(o.Values))
	case o.Next < o.Offset:
		return fmt.Errorf("the first offset of the read (\"offset\": %d) is greater than its end offset (\"next\": %d)",
			o.Offset, o.Next)
	}
	return nil
}
