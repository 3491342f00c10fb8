package jsonschema

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"

	lib "github.com/santhosh-tekuri/jsonschema/v6"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/internal/walk"
)

var errPatterns = fmt.Errorf("%w: the regular expressions are too large", schema.ErrLimit)

// pattern is one use of a regular expression. A pattern that Go does not support, such as one with a lookahead,
// matches every string in a comparison, and stops a validation that needs it.
type pattern struct {
	text     string
	regexp   func() *regexp.Regexp // nil if the pattern is not supported
	weight   int                   // the estimated steps for each byte of input
	property *node                 // the subschema, if the pattern is a key of patternProperties
}

func (p *pattern) String() string { return p.text }

func (p *pattern) MatchString(text string) bool {
	return p.regexp == nil || p.regexp().MatchString(text)
}

// unsupported returns the error for a validation that needs a pattern that Go does not support.
func (p *pattern) unsupported(n *node, keyword string) error {
	return cannotEvaluate(n, keyword, fmt.Sprintf("the regular expression %.100q is not supported; write it without "+
		"lookaheads, lookbehinds, backreferences and repetition counts above 1,000", p.text))
}

// cost returns the time of a match, in visited nodes.
func (p *pattern) cost(text string) int {
	return int(min(1+int64(p.weight)*int64(len(text))/256, walk.MaxNodes+1))
}

// patternCompiler bounds the total size of a schema's regular expressions.
type patternCompiler struct {
	walk.Budget
	lenient bool
	known   map[string]pattern
}

func (c *patternCompiler) compile(text string) (lib.Regexp, error) {
	if p, ok := c.known[text]; ok {
		return &p, nil
	}
	const unicodeClassSize, spaceClassSize = 200, 20
	if !c.Spend(len(text) + unicodeClassSize*strings.Count(strings.ToLower(text), `\p`) +
		spaceClassSize*(strings.Count(strings.ToLower(text), `\s`)+strings.Count(text, "."))) {
		return nil, errPatterns
	}
	translated := translatePattern(text)
	p := pattern{text: text}
	if tree, err := syntax.Parse(translated, syntax.Perl); err == nil {
		p.weight = programSize(tree)
		c.Spend(p.weight)
		if strings.HasPrefix(text, "^") { // an anchored pattern tracks few states at a time
			p.weight = min(p.weight, len(text))
		}
		p.regexp = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(translated) })
	} else if !c.lenient && invalidInEveryDialect(err) {
		return nil, err
	}
	c.known[text] = p
	return &p, nil
}

func invalidInEveryDialect(err error) bool {
	invalid, ok := errors.AsType[*syntax.Error](err)
	return ok && (invalid.Code == syntax.ErrMissingParen || invalid.Code == syntax.ErrMissingRepeatArgument ||
		invalid.Code == syntax.ErrUnexpectedParen || invalid.Code == syntax.ErrTrailingBackslash ||
		invalid.Code == syntax.ErrMissingBracket && !strings.Contains(invalid.Expr, "]"))
}

func programSize(tree *syntax.Regexp) int {
	size := 1
	if tree.Op == syntax.OpLiteral {
		size = len(tree.Rune)
	}
	for _, sub := range tree.Sub {
		size += programSize(sub)
	}
	return size * max(1, tree.Min, tree.Max)
}
