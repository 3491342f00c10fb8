// Package propertyfile parses the properties files that users write, and finds the values that Java's rules read
// differently than they look. Start reading at Parse and Check.
package propertyfile

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"odradek/core/base/properties"
	"odradek/core/config"
	"odradek/internal/base/input/lazyregexp"
	"odradek/internal/base/input/textfile"
)

// Parse parses the result of textfile.ReadUnchecked, and rejects a key or value that is not valid text.
func Parse(text string) ([]properties.Property, error) {
	entries, err := properties.Parse(text)
	for _, p := range entries {
		if !utf8.ValidString(p.Key) || !utf8.ValidString(p.Value) {
			return nil, fmt.Errorf("line %d: %w", p.Line, textfile.ErrInvalid)
		}
	}
	return entries, err
}

// Warning describes a value that probably does not mean what its author intended. It never contains the value, which
// can be a secret.
type Warning struct {
	Path, Key    string
	Line         int // where the property begins
	Problem, Fix string
}

func (w Warning) String() string {
	return fmt.Sprintf("%s:%d: the value of %s %s: %s", w.Path, w.Line, w.Key, w.Problem, w.Fix)
}

// LostBackslash is the Problem of a value with a backslash that escapes nothing.
const LostBackslash = "loses a backslash"

// Check returns the warnings for the text of a broker's or client's file. It returns none if the text is malformed.
func Check(path, text string) []Warning { return check(path, text, isPassword) }

// CheckLiteral is like Check, for a file whose reader does not remove quotation marks.
func CheckLiteral(path, text string) []Warning {
	return check(path, text, func(string) bool { return true })
}

// Unquoted removes white space and quotation marks around a client property's value, unless it is a password.
func Unquoted(key, value string) string {
	if isPassword(key) {
		return value
	}
	return config.Unquoted(&config.Key{Type: config.String}, value)
}

func isPassword(key string) bool {
	if k, _ := config.Known(key); k != nil {
		return k.Type == config.Password
	}
	return strings.HasSuffix(key, "password") || strings.HasSuffix(key, "secret")
}

func check(path, text string, isLiteral func(key string) bool) (warnings []Warning) {
	entries, _ := properties.Parse(text)
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	for _, p := range entries {
		e := entry{Property: p, literal: isLiteral(p.Key)}
		end := p.Line
		for end < len(lines) && isContinued(lines[end-1]) {
			end++
		}
		e.raw = strings.ReplaceAll(strings.Join(lines[p.Line-1:end], "\n"), `\\`, "__")
		for _, r := range rules {
			if r.applies(&e) {
				warnings = append(warnings, Warning{path, config.Legible(p.Key), p.Line, r.problem, r.fix})
			}
		}
	}
	return warnings
}

func isContinued(line string) bool { return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1 }

// entry is a property with its source text.
type entry struct {
	properties.Property
	raw     string // its lines, in which two underscores replace each escaped backslash
	literal bool   // the reader keeps quotation marks
}

func (e *entry) isPEM() bool  { return strings.Contains(e.Value, "-----BEGIN") }
func (e *entry) isJAAS() bool { return strings.HasSuffix(e.Key, "jaas.config") }

func (e *entry) hasComment() bool {
	if e.isJAAS() {
		return comment().MatchString(jaasString().ReplaceAllString(e.raw, `""`))
	}
	return comment().MatchString(e.raw)
}

// hasVariable ignores a dollar sign inside a secret, where it is usually an ordinary character.
func (e *entry) hasVariable() bool {
	return variable().MatchString(e.raw) || !isPassword(e.Key) && !e.isJAAS() && innerVariable().MatchString(e.raw)
}

var (
	controlEscape    = lazyregexp.New(`\\[tnrf][^\s\\]`)
	blankAfterEscape = lazyregexp.New(`(?m)\\[ \t]+$`)
	continuesNowhere = lazyregexp.New(`\\(\n[ \t]*)?$`)
	joinsProperty    = lazyregexp.New(`\\\n[ \t]*[a-z][a-z0-9._-]*[ \t]*=`)
	wrappedParameter = lazyregexp.New(`[?&][ \t]*\\\n[ \t]*[a-z-]+=|,[ \t]*\\\n[ \t]*(cn|ou|o|l|st|c|dc|uid)=`)
	joinsAfterJAAS   = lazyregexp.New(`;[ \t]*\\\n[ \t]*[a-z][a-z0-9._-]*[ \t]*=`)
	comment          = lazyregexp.New(`[^\\][ \t]#|\n#`)
	jaasString       = lazyregexp.New(`"[^"\n]*"`)
	variable         = lazyregexp.New(`\$\{[A-Z_][A-Z0-9_]*(:-[^}]*)?\}|[=,\s]~/|=\s*"?\$[A-Z_][A-Z0-9_]+("|\s*$)`)
	innerVariable    = lazyregexp.New(`[^A-Za-z0-9]\$[A-Z_][A-Z0-9_]+\b|\$\([a-z]+[ )]|\$\{[a-z][\w.]*\}`)
	quoted           = lazyregexp.New(`^[^=:]*[=:][ \t]*("[^"]*"|'[^']*')\s*$`)
	twoSeparators    = lazyregexp.New(`^[^=:]*[=:][ \t]*=`)
)

var rules = []struct {
	problem, fix string
	applies      func(*entry) bool
}{
	{LostBackslash, `write \\ to keep one`, func(e *entry) bool { return e.LostBackslash }},
	{`has \t, \n, \r or \f, which is read as a control character`, `write \\ for a backslash`,
		func(e *entry) bool { return !e.isPEM() && !e.isJAAS() && controlEscape().MatchString(e.raw) }},
	{"does not continue on the next line, because white space follows the backslash", "remove the white space",
		func(e *entry) bool { return blankAfterEscape().MatchString(e.raw) }},
	{"loses the backslash at its end", `remove it, or write \\ to keep it`,
		func(e *entry) bool { return !e.isPEM() && !e.isJAAS() && continuesNowhere().MatchString(e.raw) }},
	{"includes the next property, because a line ends with a backslash", `remove it, or write \\ to keep it`,
		func(e *entry) bool {
			raw := wrappedParameter().ReplaceAllString(e.raw, "") // parts of a URL or a distinguished name
			return joinsAfterJAAS().MatchString(raw) || !e.isPEM() && !e.isJAAS() && joinsProperty().MatchString(raw)
		}},
	{"includes the text after #", `move the comment to a line before the property, or write \# if it is not a comment`,
		(*entry).hasComment},
	{"includes its quotation marks", "remove them, or write a backslash before each if they belong to the value",
		func(e *entry) bool { return e.literal && quoted().MatchString(e.raw) }},
	{"ends with white space", "remove the white space",
		func(e *entry) bool {
			return isPassword(e.Key) && !e.isJAAS() && !e.isPEM() && strings.TrimRight(e.Value, " \t") != e.Value
		}},
	{"begins with =", `remove the second =, or write \= if it belongs to the value`,
		func(e *entry) bool { return strings.HasPrefix(e.Value, "=") && twoSeparators().MatchString(e.raw) }},
	{"has a variable or ~, which is not expanded", "write the value itself", (*entry).hasVariable},
	{"has an invisible character or a typographic quotation mark",
		`type the line again, or write the character as \uXXXX if it belongs to the value`,
		func(e *entry) bool { return strings.ContainsAny(e.raw, "\u00a0\u200b\u2060\ufeff‘’“”") }},
}
