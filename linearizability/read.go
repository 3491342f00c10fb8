package linearizability

import (
	"fmt"
	"io"
	"strings"

	"odradek/internal/base/input/jsonfile"
)

// Read reads a history in UTF-8. It rejects an operation in which a required field is missing or null. The error
// names the line and the field. Input without operations gives an empty history, which passes every check.
func Read(r io.Reader) (History, error) {
	var text strings.Builder
	if _, err := io.Copy(&text, r); err != nil {
		return nil, err
	}
	var h History
	partitions := partitionUse{}
	for v, err := range jsonfile.Values(text.String()) {
		if err != nil {
			return nil, err
		}
		var op Operation
		if err := v.DecodePartial(&op); err != nil {
			return nil, err
		}
		if err := op.checkFields(v); err != nil {
			return nil, err
		}
		if err := op.check(); err != nil {
			return nil, v.Errorf("%w (operation %d, %s by process %d)", err, len(h)+1, op.Op, op.Process)
		}
		if err := partitions.add(&op, v); err != nil {
			return nil, err
		}
		h = append(h, op)
	}
	return h, nil
}

func (o *Operation) isPartitionOp() bool { return o.Op != Client && !o.isTxnOp() }

// checkFields requires the fields that the checkers use for the operation. Other fields may be missing or null.
func (o *Operation) checkFields(v *jsonfile.Value) error {
	required, optional := []string{"op", "process", "call", "return"}, []string(nil)
	if o.isPartitionOp() {
		required, optional = append(required, "topic"), append(optional, "partition")
	}
	switch o.Op {
	case Client:
		required = []string{"process", "guarantee"}
	case Produce:
		required, optional = append(required, "outcome", "values"), append(optional, "acks")
		if o.Outcome == OK {
			required, optional = append(required, "offset"), append(optional, "since")
		}
	case Poll, Final: // Write omits empty lists and a "next" of 0.
		required, optional = append(required, "offset"), append(optional, "offsets", "values", "next")
		if len(o.Offsets)+len(o.Values) > 0 {
			required = append(required, "offsets", "values", "next")
		}
	case Seek, Latest, End:
		required = append(required, "offset")
	case Damaged:
		required = append(required, "offset", "next")
	case Commit:
		required = append(required, "group", "offset", "outcome")
	case Committed:
		required = append(required, "group", "offset")
	case TxnInit:
		required = append(required, "id", "outcome")
	case TxnBegin, TxnCommit, TxnAbort, TxnRead:
		required = append(required, "id", "outcome", "values")
	}
	if err := v.Require(required...); err != nil {
		return err
	}
	return v.RejectNull(optional...)
}

// partitionUse records the first operation on each topic. If a history omits "partition" in all operations on a topic,
// the topic has only partition 0.
type partitionUse map[string]firstUse

type firstUse struct {
	line         int
	hasPartition bool
}

func (p partitionUse) add(op *Operation, v *jsonfile.Value) error {
	if !op.isPartitionOp() {
		return nil
	}
	this := firstUse{v.Line, v.Member("partition") != nil}
	first, seen := p[op.Topic]
	if !seen {
		p[op.Topic] = this
		return nil
	}
	if first.hasPartition == this.hasPartition {
		return nil
	}
	without, with := first, this
	if first.hasPartition {
		without, with = this, first
	}
	return fmt.Errorf(`line %d: field "partition" is missing, although line %d specifies it for topic %s`,
		without.line, with.line, op.Topic)
}
