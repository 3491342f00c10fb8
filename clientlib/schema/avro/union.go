package avro

import (
	"cmp"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// interpretation is one possible way to map a JSON value to a branch of a union.
type interpretation struct {
	branch  int
	wrapped bool // the value has the form {"TYPE": value}
	loss    int
}

// wrappedLoss gives the form {"TYPE": value} of Avro's JSON encoding the highest priority. Otherwise, a value could not
// select a branch of a union that contains a map.
const wrappedLoss = -1

// union encodes a value with the branch that fits best. It rejects a value that fits two branches equally well, if they
// would store different data.
func (e *encoder) union(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	var best, tied *interpretation
	var closest, ambiguous *mismatch
	start, wrapped := len(e.out), false
	for _, r := range e.interpretations(n, v) {
		if best != nil && (r.loss > best.loss || r.loss == best.loss && e.inDefault) {
			continue
		}
		end, content := len(e.out), v
		if r.wrapped {
			content = v.Children[0]
		}
		e.long(int64(r.branch))
		switch failure := e.value(n.branches[r.branch], content, at); {
		case e.Err != nil:
			return unexpected(n, v, at)
		case failure == nil && (best == nil || r.loss < best.loss):
			best, tied, e.out = &r, nil, append(e.out[:start], e.out[end:]...)
			continue
		case failure == nil:
			if best.wrapped || !sameMeaning(n.branches[best.branch], n.branches[r.branch]) {
				tied = &r
			}
		case failure.ambiguous:
			ambiguous = failure
		case closest == nil || !wrapped && failure.at.Depth() > closest.at.Depth():
			closest, wrapped = failure, r.wrapped
		}
		e.out = e.out[:end]
	}
	switch {
	case ambiguous != nil:
		return ambiguous
	case tied != nil:
		return ambiguityError(n, v, best, tied, at)
	case best == nil:
		return cmp.Or(closest, unexpected(n, v, at))
	}
	return nil
}

func (e *encoder) interpretations(n *node, v *jsontree.Value) (readings []interpretation) {
	e.Spend(len(n.branches) / 16)
	if v.Is(jsontree.Object) && len(v.Children) == 1 && !e.inDefault {
		for _, branch := range n.branchesNamed(v.Children[0].Key) {
			readings = append(readings, interpretation{branch: branch, wrapped: true, loss: wrappedLoss})
		}
	}
	for i, branch := range n.branches {
		if branch.acceptsJSONKind(v) {
			readings = append(readings, interpretation{branch: i, loss: conversionLoss(branch, v)})
		}
	}
	return readings
}

func ambiguityError(n *node, v *jsontree.Value, best, tied *interpretation, at *walk.Path) *mismatch {
	first, second := n.branches[best.branch], n.branches[tied.branch]
	failure := mismatchf(at, `%s fits both %s and %s; write {"%s": VALUE} or {"%s": VALUE}`, v, typeDescription{first},
		typeDescription{second}, first, second)
	failure.ambiguous = true
	return failure
}

// sameMeaning reports whether two types that both accept a value store the same number or the same text.
func sameMeaning(a, b *node) bool {
	return a.plainNumber() && b.plainNumber() ||
		a.kind == kindString && b.kind == kindEnum || a.kind == kindEnum && b.kind == kindString
}

// plainNumber reports whether a type stores a JSON number as that number, and not as a time.
func (n *node) plainNumber() bool {
	return n.logical.decimal() || jsonKinds[n.kind] == jsontree.Number && n.logical.name == ""
}

// conversionLoss ranks how much a branch that accepts a value might round or reinterpret it. It is 0 for an exact fit.
func conversionLoss(branch *node, v *jsontree.Value) int {
	switch {
	case v.Is(jsontree.String) && (branch.logical.decimal() || jsonKinds[branch.kind] == jsontree.Number):
		return 3
	case branch.kind == kindFloat:
		return 2
	case branch.kind == kindDouble, branch.kind == kindBytes && v.Is(jsontree.String):
		return 1
	}
	return 0
}

// branchesNamed returns the branch with a full name, or else those that have the text as their short name.
func (n *node) branchesNamed(text string) (found []int) {
	full := qualify(text, "")
	for i, branch := range n.branches {
		if branch.kind.named() && branch.name == full || !branch.kind.named() && branch.kind.String() == text {
			return []int{i}
		}
		if branch.kind.named() && branch.name.short == text {
			found = append(found, i)
		}
	}
	return found
}
