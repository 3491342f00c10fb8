package state

import (
	"iter"
	"slices"
	"sort"
)

const maxFanout = 32

// tree is an ordered set, stored as a copy-on-write B+ tree. A change copies each node on its path that an earlier
// generation created, so a copy of the tree from that generation stays valid.
type tree[T any] struct {
	root    *treeNode[T]
	compare func(a, b T) int
}

// treeNode is never empty. In an inner node, items[i] is the smallest item below children[i].
type treeNode[T any] struct {
	generation uint64
	items      []T
	children   []*treeNode[T]
}

func (n *treeNode[T]) writable(generation uint64) *treeNode[T] {
	if n.generation == generation {
		return n
	}
	return &treeNode[T]{generation, slices.Clone(n.items), slices.Clone(n.children)}
}

// put inserts an item, or replaces an equal one.
func (t *tree[T]) put(generation uint64, item T) {
	if t.root == nil {
		t.root = &treeNode[T]{generation: generation, items: []T{item}}
		return
	}
	t.root = t.root.writable(generation)
	if right := t.insert(t.root, item); right != nil {
		t.root = &treeNode[T]{generation, []T{t.root.items[0], right.items[0]}, []*treeNode[T]{t.root, right}}
	}
}

// insert returns the new right sibling of n if n was split.
func (t *tree[T]) insert(n *treeNode[T], item T) *treeNode[T] {
	i, found := slices.BinarySearchFunc(n.items, item, t.compare)
	switch {
	case n.children != nil:
		if !found {
			i = max(i-1, 0)
		}
		child := n.children[i].writable(n.generation)
		right := t.insert(child, item)
		n.children[i], n.items[i] = child, child.items[0]
		if right != nil {
			n.items, n.children = slices.Insert(n.items, i+1, right.items[0]), slices.Insert(n.children, i+1, right)
		}
	case found:
		n.items[i] = item
	default:
		n.items = slices.Insert(n.items, i, item)
	}
	if len(n.items) < maxFanout {
		return nil
	}
	const half = maxFanout / 2
	right := &treeNode[T]{generation: n.generation, items: slices.Clone(n.items[half:])}
	n.items = slices.Clone(n.items[:half])
	if n.children != nil {
		n.children, right.children = slices.Clone(n.children[:half]), slices.Clone(n.children[half:])
	}
	return right
}

// remove deletes an item if it is present. It drops empty nodes but does not merge sparse ones.
func (t *tree[T]) remove(generation uint64, item T) {
	if t.root != nil {
		t.root = t.without(t.root.writable(generation), item)
	}
}

func (t *tree[T]) without(n *treeNode[T], item T) *treeNode[T] {
	i, found := slices.BinarySearchFunc(n.items, item, t.compare)
	if !found {
		if i--; n.children == nil || i < 0 {
			return n
		}
	}
	if n.children != nil {
		if child := t.without(n.children[i].writable(n.generation), item); child != nil {
			n.children[i], n.items[i] = child, child.items[0]
			return n
		}
		n.children = slices.Delete(n.children, i, i+1)
	}
	if n.items = slices.Delete(n.items, i, i+1); len(n.items) == 0 {
		return nil
	}
	return n
}

// first returns the smallest item of a range, or the zero value. position returns a negative number for an item before
// the range, zero for an item in it, and a positive number for an item after it.
func (t *tree[T]) first(position func(T) int) (item T) {
	for n := t.root; n != nil; {
		i := sort.Search(len(n.items), func(i int) bool { return position(n.items[i]) >= 0 })
		if i < len(n.items) && position(n.items[i]) == 0 {
			item = n.items[i]
		}
		if n.children == nil || i == 0 {
			break
		}
		n = n.children[i-1]
	}
	return item
}

// within iterates over a range in ascending order.
func (t *tree[T]) within(position func(T) int) iter.Seq[T] {
	return func(yield func(T) bool) {
		if t.root != nil {
			t.root.walk(position, yield)
		}
	}
}

func (t *tree[T]) all() iter.Seq[T] { return t.within(func(T) int { return 0 }) }

func (n *treeNode[T]) walk(position func(T) int, yield func(T) bool) bool {
	start := sort.Search(len(n.items), func(i int) bool { return position(n.items[i]) >= 0 })
	if n.children != nil {
		for _, child := range n.children[max(start-1, 0):] {
			if !child.walk(position, yield) {
				return false
			}
		}
		return true
	}
	for _, item := range n.items[start:] {
		if position(item) > 0 || !yield(item) {
			return false
		}
	}
	return true
}
