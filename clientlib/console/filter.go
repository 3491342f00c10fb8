package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/console/stored"
)

// filter chooses records. The zero value chooses all.
type filter struct {
	text []byte // in lower case: stands in key, value or a header
	path []step
	op   string // one of operators; nothing: text is looked for
	want string // what stands at path
}

// step is one part of a JSON path: a name, or an index.
type step struct {
	name  string
	index int // -1: a name
}

// parseFilter reads what people type: text, or a path and what is to stand there, as in $.a.b = x or $.items[0].id != 7.
func parseFilter(text string) (f filter, err error) {
	text = strings.TrimSpace(text)
	if rest := strings.TrimLeft(text, "$ "); !strings.HasPrefix(text, "$") || rest == "" || !strings.ContainsRune(".[=!<>", rune(rest[0])) { // $100 is a text
		f.text = bytes.ToLower([]byte(text))
		return f, nil
	}
	at, op := operator(text)
	if op == "" {
		return f, wrong("invalid filter %q: expected a JSON path, an operator and a value, such as $.customer.id = "+
			"42 or $.total > 100", text)
	}
	path, want := text[:at], text[at+len(op):]
	f.op = op
	if op == "==" { // who writes programs types that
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

// meant is the path that somebody may have meant with a text, as in customer.id = 42; nothing: it looks like none.
func meant(text string) string {
	text = strings.TrimLeft(strings.TrimSpace(text), ".")
	at, op := operator(text)
	name := strings.TrimSpace(text[:at])
	if op == "" || name == "" || strings.HasPrefix(name, "$") || strings.ContainsAny(name, " \t\"'{}/") {
		return ""
	}
	return "$." + text
}

var operators = []string{"==", "!=", ">=", "<=", "=", ">", "<"}

// operator finds where a path ends: names in quotes may have any character.
func operator(text string) (at int, op string) {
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

// holds reports whether what stands at the path is as the filter wants it. Numbers are greater and
// less as numbers, and texts, such as times, by their letters.
func (f *filter) holds(found any) bool {
	switch f.op {
	case "=":
		return plain(found) == f.want
	case "!=":
		return plain(found) != f.want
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
				return nil, wrong("invalid JSON path %q: a field name is missing after a dot", text)
			}
			out, rest = append(out, step{rest[1:end], -1}), rest[end:]
		case '[':
			inside, after, ok := strings.Cut(rest[1:], "]")
			if !ok {
				return nil, wrong("invalid JSON path %q: the closing ] is missing", text)
			}
			if n, err := strconv.Atoi(inside); err == nil && n >= 0 {
				out = append(out, step{"", n})
			} else if len(inside) > 2 && (inside[0] == '"' || inside[0] == '\'') && inside[len(inside)-1] == inside[0] {
				out = append(out, step{inside[1 : len(inside)-1], -1})
			} else {
				return nil, wrong("invalid JSON path %q: expected an index or a quoted name between [ and ]", text)
			}
			rest = after
		default:
			return nil, wrong("invalid JSON path %q: expected . or [ before %q", text, rest)
		}
	}
	return out, nil
}

// matches reports whether a record is chosen.
func (f *filter) matches(r *clientlib.Consumed) bool {
	if f.op == "" {
		return f.holdsText(r)
	}
	_, text, _ := registered(r.Value)
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber() // with every digit
	var value any
	if d.Decode(&value) != nil {
		return false
	}
	found, ok := walk(value, f.path)
	return ok && f.holds(found)
}

func (f *filter) holdsText(r *clientlib.Consumed) bool {
	if len(f.text) == 0 || f.stands(r.Key) || f.stands(r.Value) {
		return true
	}
	if stored.Coordinators(r.Topic) { // as they are shown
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

// stands reports whether the text is in a key or a value. JSON counts as it reads: some libraries
// write ü as \u00fc.
func (f *filter) stands(in []byte) bool {
	if bytes.Contains(bytes.ToLower(in), f.text) {
		return true
	}
	_, in, _ = registered(in)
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

// plain is a JSON value as people type it.
func plain(value any) string {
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
