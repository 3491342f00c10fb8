package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/internal/admin/console/stored"
)

// filter selects records. The zero value selects all.
type filter struct {
	text []byte // lower-case text to find in the key, the value or a header
	path []step
	op   string // one of operators; empty for a text search
	want string // the value to compare with the one at path
}

// step is one element of a JSON path: a field name or an array index.
type step struct {
	name  string
	index int // -1 for a field name
}

// parseFilter parses either a search text or a comparison on a JSON path, such as $.a.b = x or $.items[0].id != 7.
func parseFilter(text string) (f filter, err error) {
	text = strings.TrimSpace(text)
	// For example, $100 is a search text.
	if rest := strings.TrimLeft(text, "$ "); !strings.HasPrefix(text, "$") || rest == "" ||
		!strings.ContainsRune(".[=!<>", rune(rest[0])) {
		f.text = bytes.ToLower([]byte(text))
		return f, nil
	}
	at, op := findOperator(text)
	if op == "" {
		return f, badRequest(
			"invalid filter %q: expected a JSON path, an operator and a value, such as $.customer.id = "+
				"42 or $.total > 100", text)
	}
	path, want := text[:at], text[at+len(op):]
	f.op = op
	if op == "==" { // accepted as an alias
		f.op = "="
	}
	f.want = strings.TrimSpace(want)
	if n := len(f.want); n > 1 && f.want[0] == '\'' && f.want[n-1] == '\'' {
		f.want = f.want[1 : n-1]
	} else if unquoted, err := strconv.Unquote(f.want); err == nil {
		f.want = unquoted
	}
	f.path, err = parsePath(strings.TrimSpace(path))
	return f, err
}

// suggestFilter returns the JSON path filter that a text such as customer.id = 42 was probably meant to be, or "" if
// the text does not resemble one.
func suggestFilter(text string) string {
	text = strings.TrimLeft(strings.TrimSpace(text), ".")
	at, op := findOperator(text)
	name := strings.TrimSpace(text[:at])
	if op == "" || name == "" || strings.HasPrefix(name, "$") || strings.ContainsAny(name, " \t\"'{}/") {
		return ""
	}
	return "$." + text
}

var operators = []string{"==", "!=", ">=", "<=", "=", ">", "<"}

// findOperator returns the first operator and its position. It skips quoted field names, which may contain any
// character.
func findOperator(text string) (at int, op string) {
	quote := byte(0)
	for i := range len(text) {
		switch c := text[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case i > 0 && text[i-1] == '[' && (c == '"' || c == '\''):
			quote = c
		default:
			for _, op := range operators {
				if strings.HasPrefix(text[i:], op) {
					return i, op
				}
			}
		}
	}
	return 0, ""
}

// compare applies the operator to the value found at the path. Numbers are ordered numerically, and strings, such as
// timestamps, lexicographically.
func (f *filter) compare(found any) bool {
	switch f.op {
	case "=":
		return jsonText(found) == f.want
	case "!=":
		return jsonText(found) != f.want
	}
	order := 0
	switch v := found.(type) {
	case json.Number:
		a, err1 := v.Float64()
		b, err2 := strconv.ParseFloat(f.want, 64)
		if err1 != nil || err2 != nil {
			return false
		}
		order = cmp.Compare(a, b)
	case string:
		order = cmp.Compare(v, f.want)
	default:
		return false
	}
	return order == 0 && len(f.op) == 2 || order > 0 && f.op[0] == '>' || order < 0 && f.op[0] == '<'
}

func parsePath(text string) (out []step, err error) {
	for rest := text[1:]; rest != ""; {
		switch rest[0] {
		case '.':
			end := strings.IndexAny(rest[1:], ".[") + 1
			if end == 0 {
				end = len(rest)
			}
			if end == 1 {
				return nil, badRequest("invalid JSON path %q: a field name is missing after a dot", text)
			}
			out, rest = append(out, step{rest[1:end], -1}), rest[end:]
		case '[':
			inside, after, ok := strings.Cut(rest[1:], "]")
			if !ok {
				return nil, badRequest("invalid JSON path %q: the closing ] is missing", text)
			}
			if n, err := strconv.Atoi(inside); err == nil && n >= 0 {
				out = append(out, step{"", n})
			} else if len(inside) > 2 && (inside[0] == '"' || inside[0] == '\'') && inside[len(inside)-1] == inside[0] {
				out = append(out, step{inside[1 : len(inside)-1], -1})
			} else {
				return nil, badRequest("invalid JSON path %q: expected an index or a quoted name between [ and ]", text)
			}
			rest = after
		default:
			return nil, badRequest("invalid JSON path %q: expected . or [ before %q", text, rest)
		}
	}
	return out, nil
}

// matches reports whether the filter selects a record.
func (f *filter) matches(r *clientlib.Consumed) bool {
	if f.op == "" {
		return f.matchesText(r)
	}
	_, text, _ := splitSchemaID(r.Value)
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber() // keep all digits
	var value any
	if d.Decode(&value) != nil {
		return false
	}
	found, ok := walk(value, f.path)
	return ok && f.compare(found)
}

func (f *filter) matchesText(r *clientlib.Consumed) bool {
	if len(f.text) == 0 || f.foundIn(r.Key) || f.foundIn(r.Value) {
		return true
	}
	if stored.Coordinators(r.Topic) { // search the decoded text, as displayed
		about, lines := stored.Record(r.Topic, r.Key, r.Value)
		if strings.Contains(strings.ToLower(about+" "+strings.Join(lines, ", ")), string(f.text)) {
			return true
		}
	}
	for _, h := range r.Headers {
		if bytes.Contains(bytes.ToLower([]byte(h.Key)), f.text) || bytes.Contains(bytes.ToLower(h.Value), f.text) {
			return true
		}
	}
	return false
}

// foundIn reports whether a key or value contains the search text. It also searches the decoded strings of JSON,
// because some libraries write ü as \u00fc.
func (f *filter) foundIn(in []byte) bool {
	if bytes.Contains(bytes.ToLower(in), f.text) {
		return true
	}
	_, in, _ = splitSchemaID(in)
	if !bytes.Contains(in, []byte(`\`)) || !json.Valid(in) {
		return false
	}
	for i := 0; i < len(in); i++ {
		if in[i] != '"' {
			continue
		}
		end := i + 1
		for ; in[end] != '"'; end++ {
			if in[end] == '\\' {
				end++
			}
		}
		var text string
		if json.Unmarshal(in[i:end+1], &text) == nil && strings.Contains(strings.ToLower(text), string(f.text)) {
			return true
		}
		i = end
	}
	return false
}

func walk(value any, path []step) (any, bool) {
	for _, s := range path {
		switch v := value.(type) {
		case map[string]any:
			inside, ok := v[s.name]
			if !ok || s.index >= 0 {
				return nil, false
			}
			value = inside
		case []any:
			if s.index < 0 || s.index >= len(v) {
				return nil, false
			}
			value = v[s.index]
		default:
			return nil, false
		}
	}
	return value, true
}

// jsonText formats a JSON value as a user would type it in a filter.
func jsonText(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case nil:
		return "null"
	case map[string]any, []any:
		text, _ := json.Marshal(v)
		return string(text)
	}
	return fmt.Sprint(value)
}
