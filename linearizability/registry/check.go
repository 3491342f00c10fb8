package registry

import (
	"fmt"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Operation is a request with its response, and the logical times at which it began and ended.
type Operation struct {
	Node       string
	Request    Request
	Response   Response
	Begin, End int64
	// InDoubt marks a write without a response. It may take effect, with the given Response, at any
	// time after Begin, or never.
	InDoubt bool
	// A write occupies the log offsets from Offset up to NextOffset. A write in doubt can take effect
	// only there. Without this restriction, the search is exponential in the number of such writes.
	Offset, NextOffset int64
}

// Check returns an error unless the history is linearizable, starting from an empty registry.
func Check(history []Operation) error {
	// This sentinel operation comes last. Writes in doubt that are ordered after it never took effect, so they are not
	// checked.
	ops := []porcupine.Operation{{Call: math.MaxInt64 - 2, Return: math.MaxInt64 - 1}}
	for _, op := range history {
		if op.InDoubt {
			op.End = math.MaxInt64
		}
		ops = append(ops, porcupine.Operation{Input: op, Call: op.Begin, Return: op.End})
	}
	spec := porcupine.Model{Init: func() any { return model{} }, Step: step, Equal: func(x, y any) bool {
		a, b := x.(model), y.(model)
		return a.ended == b.ended && a.logEnd == b.logEnd && slices.Equal(a.versions, b.versions) &&
			slices.Equal(a.schemas, b.schemas)
	}}
	result, info := porcupine.CheckOperationsVerbose(spec, ops, 0)
	if result == porcupine.Ok {
		return nil
	}
	return explain(ops, info.PartialLinearizations()[0])
}

func step(state, input, _ any) (bool, any) {
	m := state.(model)
	op, isRequest := input.(Operation)
	switch {
	case !isRequest || m.ended:
		return true, model{ended: true}
	case op.InDoubt && op.Offset != m.logEnd:
		return false, m
	case op.Request.Kind == GetByID:
		return m.allowsLookup(op.Request.ID, op.Response), m
	}
	want, next := m.apply(op.Request)
	got := op.Response
	if got.Wrote {
		next.logEnd = op.NextOffset
	}
	return want.Code == got.Code && want.Wrote == got.Wrote && slices.Equal(want.Versions, got.Versions), next
}

// explain returns an error that describes the earliest response that is missing from the longest valid order.
func explain(ops []porcupine.Operation, orders [][]int) error {
	var longest []int
	for _, order := range orders {
		if len(order) > len(longest) || len(order) == len(longest) && slices.Compare(order, longest) < 0 {
			longest = order
		}
	}
	var state any = model{}
	for _, i := range longest {
		_, state = step(state, ops[i].Input, nil)
	}
	first := 0
	for i := range ops {
		if ops[i].Return < ops[first].Return && !slices.Contains(longest, i) {
			first = i
		}
	}
	op, _ := ops[first].Input.(Operation)
	return fmt.Errorf("the schema registry's history is not linearizable: %s responded to %+v with %+v, when the "+
		"registry had assigned %d IDs and held %v", op.Node, op.Request, op.Response, len(state.(model).schemas),
		state.(model).versions)
}
