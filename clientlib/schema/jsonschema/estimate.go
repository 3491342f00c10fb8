package jsonschema

import (
	"fmt"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// estimate computes an upper bound for the number of nodes that a validation visits. The validation library cannot be
// interrupted, and it needs exponential time and memory for a chain of schemas that each reference the next one twice.
// The estimate also fails if the validation could reach a keyword that the library cannot evaluate.
type estimate struct {
	walk.Budget
	*compiled
	known map[visit]int // the cost of each reference's target; 0 while it is in progress
}

type visit struct {
	node  *node
	value *jsontree.Value
}

// add sums costs, and stops the estimate once a sum exceeds the limit.
func (e *estimate) add(total *int, cost int) {
	if *total += cost; *total > walk.MaxNodes {
		e.Spend(*total)
		*total = 0
	}
}

func (e *estimate) cost(n *node, v *jsontree.Value, depth int) int {
	if n == nil || !e.Visit(depth) {
		return 0
	}
	if err := e.undecided[n]; err != nil {
		e.Err = err
	}
	total := 1 + depth/64 + len(v.Text)/1024 // the library searches its stack for cycles
	if n.Enum != nil {
		e.add(&total, int(min(int64(len(n.Enum.Values))*int64(e.equalityCost(v))/64, walk.MaxNodes)))
	}
	if n.Const != nil || n.UniqueItems {
		e.add(&total, e.equalityCost(v)/64)
	}
	if p, ok := n.Pattern.(*pattern); ok {
		if e.add(&total, p.cost(v.Text)); p.regexp == nil && v.Is(jsontree.String) {
			e.Err = p.unsupported(n, "pattern")
		}
	}
	for _, child := range sameValueSubschemas(n) {
		e.Spend(1)
		e.add(&total, e.cost(child, v, depth+1))
	}
	if n.Ref != nil {
		e.add(&total, e.target(n.Ref, v, depth+1))
	}
	if n.RecursiveRef != nil {
		e.add(&total, e.dynamicTarget(n.RecursiveRef, "", v, depth+1))
	}
	if n.DynamicRef != nil {
		e.add(&total, e.dynamicTarget(n.DynamicRef.Ref, n.DynamicRef.Anchor, v, depth+1))
	}
	e.Spend(len(v.Children) / 8)
	e.add(&total, len(v.Children)/8)
	if v.Is(jsontree.Object) {
		e.add(&total, e.members(n, v, depth+1))
	} else if v.Is(jsontree.Array) {
		e.add(&total, e.elements(n, v, depth+1))
	}
	return total
}

// equalityCost returns the cost of comparing or hashing a value, where 64 is the cost of visiting one node.
func (e *estimate) equalityCost(v *jsontree.Value) int {
	if v.Is(jsontree.Number) {
		return 64
	}
	cost := 1 + len(v.Text)/64
	if e.Spend((len(v.Children) + 7) / 8) {
		for _, child := range v.Children {
			cost += e.equalityCost(child)
		}
	}
	return cost
}

func (e *estimate) target(n *node, v *jsontree.Value, depth int) int {
	if e.known == nil {
		e.known = map[visit]int{}
	}
	cost, seen := e.known[visit{n, v}]
	if !seen && e.Err == nil {
		e.known[visit{n, v}] = 0
		cost = e.cost(n, v, depth)
		e.known[visit{n, v}] = cost
	} else if cost == 0 && e.Err == nil {
		e.Err = fmt.Errorf("the schema at %q refers to itself without end", withoutBase(n.Location))
	}
	return cost
}

func (e *estimate) dynamicTarget(static *node, anchor string, v *jsontree.Value, depth int) int {
	cost := e.target(static, v, depth)
	if e.Spend(len(e.dynamic[anchor])) {
		for _, candidate := range e.dynamic[anchor] {
			cost = max(cost, e.target(candidate, v, depth))
		}
	}
	return cost
}

func (e *estimate) members(n *node, v *jsontree.Value, depth int) (total int) {
	lookups := len(n.Required)
	for _, names := range requiredDependencies(n) {
		lookups += 8 + len(names)
	}
	e.Spend(lookups / 8)
	e.add(&total, lookups/8)
	for _, member := range v.Children {
		if !e.Spend(len(n.PatternProperties)) {
			break
		}
		property, declared := n.Properties[member.Key]
		e.add(&total, e.cost(property, member, depth))
		for key, patternProperty := range n.PatternProperties {
			p := key.(*pattern)
			if p.regexp == nil {
				e.Err = p.unsupported(n, "patternProperties")
			}
			cost := p.cost(member.Key)
			if e.add(&total, cost); e.Spend(cost-1) && key.MatchString(member.Key) {
				declared = true
				e.add(&total, e.cost(patternProperty, member, depth))
			}
		}
		if !declared {
			e.add(&total, e.cost(asNode(n.AdditionalProperties), member, depth))
			e.add(&total, e.cost(n.UnevaluatedProperties, member, depth))
		}
		if n.PropertyNames != nil {
			e.add(&total, e.cost(n.PropertyNames, &jsontree.Value{Kind: jsontree.String, Text: member.Key}, depth))
		}
	}
	return total
}

func (e *estimate) elements(n *node, v *jsontree.Value, depth int) (total int) {
	prefix, rest := itemsOf(n)
	for i := 0; i < len(v.Children) && e.Err == nil; i++ {
		for _, child := range [...]*node{itemAt(prefix, rest, i), n.Contains, n.UnevaluatedItems} {
			e.add(&total, e.cost(child, v.Children[i], depth))
		}
	}
	return total
}

func itemAt(prefix []*node, rest *node, i int) *node {
	if i < len(prefix) {
		return prefix[i]
	}
	return rest
}
