package avro

import (
	"cmp"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// reading is one way to understand the value of a union.
type reading struct {
	branch  int
	wrapped bool // the value has the form {"TYPE": value}
	loss    int
}

// wrappedLoss ranks Avro's own JSON encoding first. Otherwise a union with a map would have no way to name a branch.
const wrappedLoss = -1

// union encodes the reading that fits best. It rejects a value that fits equally well with two meanings.
func (e *encoder) union(n *node, v *jsontree.Value, at *walk.Path) *mismatch {
	var best, rival *reading
	var closest, undecided *mismatch
	start, wrapped := len(e.out), false
	for _, r := range e.readings(n, v) {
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
			best, rival, e.out = &r, nil, append(e.out[:start], e.out[end:]...)
			continue
		case failure == nil:
			if best.wrapped || !sameMeaning(n.branches[best.branch], n.branches[r.branch]) {
				rival = &r
			}
		case failure.ambiguous:
			undecided = failure
		case closest == nil || !wrapped && failure.at.Depth() > closest.at.Depth():
			closest, wrapped = failure, r.wrapped
		}
		e.out = e.out[:end]
	}
	switch {
	case undecided != nil:
		return undecided
	case rival != nil:
		return ambiguity(n, v, best, rival, at)
	case best == nil:
		return cmp.Or(closest, unexpected(n, v, at))
	}
	return nil
}

func (e *encoder) readings(n *node, v *jsontree.Value) (readings []reading) {
	e.Spend(len(n.branches) / 16)
	if v.Is(jsontree.Object) && len(v.Children) == 1 && !e.inDefault {
		for _, branch := range n.branchesNamed(v.Children[0].Key) {
			readings = append(readings, reading{branch: branch, wrapped: true, loss: wrappedLoss})
		}
	}
	for i, branch := range n.branches {
		if branch.takes(v) {
			readings = append(readings, reading{branch: i, loss: loss(branch, v)})
		}
	}
	return readings
}

func ambiguity(n *node, v *jsontree.Value, best, rival *reading, at *walk.Path) *mismatch {
	first, second := n.branches[best.branch], n.branches[rival.branch]
	failure := mismatchf(at, `%s fits both %s and %s; write {"%s": VALUE} or {"%s": VALUE}`, v, describe{first},
		describe{second}, first, second)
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

// loss ranks how much a branch that accepts a value might round or reinterpret it. It is 0 for an exact fit.
func loss(branch *node, v *jsontree.Value) int {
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
