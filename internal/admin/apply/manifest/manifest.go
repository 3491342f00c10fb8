// Package manifest reads and writes the YAML files of odradek apply and odradek export.
package manifest

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"

	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/input/textfile"
)

// The limits of the input. docs/operations/apply.md lists them.
const (
	MaxFileBytes  = 16 << 20
	maxTotalBytes = 128 << 20
	maxFiles      = 100_000
	maxDocuments  = 100_000 // the items of a list count as documents
	maxSeparators = 500_000 // in one document; the YAML library needs about 1 KB for each value
	maxDepth      = 32
	maxAliasCost  = 16 << 20 // bytes that all aliases may expand to
	maxTextBytes  = 32_767   // the limit of a string in the Kafka protocol
	maxErrors     = 100
)

// Position is a line of an input file.
type Position struct {
	File string
	Line int
}

func (p Position) String() string { return fmt.Sprintf("%s:%d", plan.Printable(p.File), p.Line) }

// Manifest is the content of all input files.
type Manifest struct {
	State     plan.State
	Unmanaged map[plan.ID]bool // Strimzi resources that are paused or not managed
	Positions map[plan.ID]Position
	Warnings  []string

	configLines map[[2]string]int // by topic and key
	passwords   map[string]passwordSource
	secrets     map[secretKey][]secretValue
	clusters    map[string]bool // the values of Strimzi's cluster label
	documents   int
	resources   int // documents that describe a topic, user, ACL or quota, even if they are skipped
	aliasCost   int
	aclBytes    int
	errs        []error
}

func newManifest() *Manifest {
	return &Manifest{State: plan.NewState(), Unmanaged: map[plan.ID]bool{}, Positions: map[plan.ID]Position{},
		configLines: map[[2]string]int{}, passwords: map[string]passwordSource{},
		secrets: map[secretKey][]secretValue{}, clusters: map[string]bool{}}
}

// Parse reads the documents of one text. Its errors start with the file name and a line number.
func Parse(file, text string) (*Manifest, error) {
	m := newManifest()
	m.parse(file, ".", text)
	return m.finish()
}

// Locate returns the position of a resource. If a broker's message names a config of the resource,
// it returns the position of that config.
func (m *Manifest) Locate(id plan.ID, message string) (Position, bool) {
	at, found := m.Positions[id]
	if id.Kind != plan.KindTopic {
		return at, found
	}
	for _, word := range strings.Fields(message) {
		if line := m.configLines[[2]string{id.Name, strings.Trim(word, `:;,.'"`)}]; line > 0 {
			return Position{at.File, line}, true
		}
	}
	return at, found
}

func (m *Manifest) finish() (*Manifest, error) {
	if len(m.errs) > 0 {
		return nil, errors.Join(m.errs...)
	}
	if len(m.clusters) > 1 {
		m.Warnings = append(m.Warnings, fmt.Sprintf("the resources have different %s labels %q, but all of them "+
			"apply to this cluster", clusterLabel, slices.Sorted(maps.Keys(m.clusters))))
	}
	return m, nil
}

// limitReached reports whether the input has exceeded a limit or has too many errors, so that parsing should stop.
func (m *Manifest) limitReached() bool {
	return len(m.errs) >= maxErrors || m.documents > maxDocuments || m.aliasCost > maxAliasCost ||
		m.aclBytes > maxTotalBytes
}

// parse adds the documents of a file. Relative paths in the file start at dir.
func (m *Manifest) parse(file, dir, text string) {
	r := &reader{Manifest: m, file: file, dir: dir}
	if line := oversizedDocument(text); line > 0 {
		r.fail(&yaml.Node{Line: line}, "the document has more than %d lines, commas, brackets and list items; "+
			"split it into several documents", maxSeparators)
		return
	}
	limits := loaderlimits.New(loaderlimits.DepthFunc(func(depth int, _ *yaml.DepthContext) error {
		if depth > maxDepth {
			return errTooDeep
		}
		return nil
	}))
	marked := strings.ToValidUTF8(text, invalidMark)
	loader, err := yaml.NewLoader(strings.NewReader(marked), yaml.WithPlugin(limits))
	hasMarks := marked != text
	for err == nil && !m.limitReached() {
		var document yaml.Node
		if err = loader.Load(&document); err != nil {
			break
		}
		for _, root := range document.Content {
			if hasMarks && !r.isValidText(root) {
				continue
			}
			if r.countDocument(root) && r.withinLimits(root, 0, nil) && !isNull(root) {
				r.document(root)
			}
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		r.syntaxError(err)
	}
}

// invalidMark is a Unicode noncharacter. It replaces invalid bytes, which the YAML library rejects even in a comment.
const invalidMark = "\ufdd0"

// isValidText reports the first key or value with an invalidMark as an error.
func (r *reader) isValidText(n *yaml.Node) bool {
	if strings.Contains(n.Value, invalidMark) {
		r.fail(n, "%v", textfile.ErrInvalid)
		return false
	}
	return !slices.ContainsFunc(n.Content, func(child *yaml.Node) bool { return !r.isValidText(child) })
}

// oversizedDocument returns the line at which a document exceeds maxSeparators, or 0. It runs before
// the YAML library, which has no limit on the number of nodes that it allocates.
func oversizedDocument(text string) int {
	number, separators := 0, 0
	for line := range strings.Lines(text) {
		if number++; strings.HasPrefix(line, "---\n") || strings.HasPrefix(line, "--- ") {
			separators = 0
		}
		for _, separator := range []string{"\n", ",", "[", "{", "- ", "? ", "\u0085", "\u2028", "\u2029"} {
			separators += strings.Count(line, separator)
		}
		if separators > maxSeparators {
			return number
		}
	}
	return 0
}

var errTooDeep = fmt.Errorf("the document is nested more than %d levels deep", maxDepth)

// quotedInput matches the parts of the library's messages that repeat input, such as a password.
var quotedInput = lazyregexp.New("(?s)(anchor|found character|construct \\S+) ['`].*['`]")

func (r *reader) syntaxError(err error) {
	at, message := &yaml.Node{Line: 1}, "the file cannot be parsed"
	if load := (*yaml.LoadError)(nil); errors.As(err, &load) {
		at.Line, message = max(load.Mark.Line, 1), quotedInput().ReplaceAllString(load.Message, "$1")
		if start := load.ContextMark.Line; start > 0 && start != at.Line {
			message += fmt.Sprintf(" (%s that starts at line %d)", load.ContextMsg, start)
		}
	}
	hint := "check the indentation, and quote values that start with a special character such as *"
	if strings.Contains(message, "unknown anchor") {
		hint = "define the anchor in the same document, or quote a value that starts with *"
	}
	r.fail(at, "invalid YAML: %s; %s", plan.Printable(message), hint)
}

// countDocument counts one document against maxDocuments, and reports whether parsing may continue.
func (r *reader) countDocument(n *yaml.Node) bool {
	if r.documents++; r.documents == maxDocuments+1 {
		r.fail(n, "the input has more than %d documents; apply it in parts", maxDocuments)
	}
	return !r.limitReached()
}

// withinLimits checks a node as if its aliases were expanded, so that later code can follow them
// freely. alias is the outermost alias that leads to the node, if there is one.
func (r *reader) withinLimits(n *yaml.Node, depth int, alias *yaml.Node) bool {
	const nodeCost = 4 // a node without text still takes time
	at := n
	if alias != nil {
		at = alias
		if r.aliasCost += nodeCost + len(n.Value); r.aliasCost > maxAliasCost {
			r.fail(at, "YAML aliases expand to more than %d MiB; use fewer or smaller aliases", maxAliasCost>>20)
			return false
		}
	}
	if n.Kind == yaml.AliasNode {
		return r.withinLimits(n.Alias, depth, at)
	}
	if n.Kind != yaml.ScalarNode && depth >= maxDepth {
		r.fail(at, "%v, or an alias refers to itself", errTooDeep)
		return false
	}
	for _, child := range n.Content {
		if !r.withinLimits(child, depth+1, alias) {
			return false
		}
	}
	return true
}
