// Package walk contains the helpers that all schema formats use to traverse schemas and payloads: resource limits, the
// current path, and the list of differences.
package walk

import (
	"fmt"
	"slices"
	"strings"

	"odradek/clientlib/schema"
)

const (
	// MaxNodes is the number of nodes that one comparison or payload check may visit.
	MaxNodes = 1_000_000
	// MaxNesting is the nesting limit for JSON text and for payloads.
	MaxNesting = 200
	// MaxRecursion bounds the stack where references make a traversal deeper than the text.
	MaxRecursion = 2000
	// MaxName bounds a namespace or full name, which is repeated for everything declared inside it.
	MaxName = 1024
)

// The errors for exceeded limits.
var (
	ErrNodes     = fmt.Errorf("%w: the check would visit more than 1,000,000 nodes", schema.ErrLimit)
	ErrNesting   = fmt.Errorf("%w: the value is nested more than %d levels deep", schema.ErrLimit, MaxNesting)
	ErrRecursion = fmt.Errorf("%w: types refer to each other more than 2,000 levels deep", schema.ErrLimit)
	ErrName      = fmt.Errorf("%w: a name with its namespace or package is longer than 1,024 bytes", schema.ErrLimit)
)

// Budget counts visited nodes. The zero value is ready to use.
type Budget struct {
	spent int
	// Err is set once a limit is exceeded.
	Err error
}

// Spend counts nodes, and reports whether the traversal may continue.
func (b *Budget) Spend(nodes int) bool {
	if b.spent += nodes; b.spent > MaxNodes && b.Err == nil {
		b.Err = ErrNodes
	}
	return b.Err == nil
}

// Visit counts one node at a recursion depth, and reports whether the traversal may continue.
func (b *Budget) Visit(depth int) bool {
	if depth > MaxRecursion && b.Err == nil {
		b.Err = ErrRecursion
	}
	return b.Spend(1)
}

// Path is a location in a schema or value. The nil Path is the root.
type Path struct {
	parent *Path
	name   string
	depth  int
}

// Child returns the path of a child.
func (p *Path) Child(name string) *Path { return &Path{p, name, p.Depth() + 1} }

// Depth returns the number of segments.
func (p *Path) Depth() int {
	if p == nil {
		return 0
	}
	return p.depth
}

// Join returns the segments with a separator between them. It abbreviates a very long path.
func (p *Path) Join(separator string) string {
	var names []string
	for ; p != nil && len(names) < 32; p = p.parent {
		names = append(names, Clip(p.name, 100))
	}
	if p != nil {
		names = append(names, "...")
	}
	slices.Reverse(names)
	return strings.Join(names, separator)
}

// Clip abbreviates text that is longer than limit bytes.
func Clip(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}

// NoMessages implements MessageIndex for the formats other than Protobuf.
type NoMessages struct{}

// MessageIndex rejects every message name.
func (NoMessages) MessageIndex(name string) ([]int, error) {
	if name != "" {
		return nil, fmt.Errorf("cannot select the message %q: only Protobuf schemas have messages", name)
	}
	return nil, nil
}

// Recover, when deferred, converts a library's panic on unusual input to an error, so that the node keeps running.
func Recover(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("the input cannot be processed: %v", cause)
	}
}
