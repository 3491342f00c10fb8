package security

import (
	"errors"
	"fmt"
	"strings"
)

// Module is one login module of a JAAS configuration, such as
//
//	org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="…" user_alice="…";
type Module struct {
	Class   string
	Options []Option
}

// Option is an option of a login module. If a name is repeated, the last value wins.
type Option struct {
	Name  string
	Value Secret
}

// Get returns the value of an option.
func (m *Module) Get(name string) Secret {
	var value Secret
	for _, o := range m.Options {
		if o.Name == name {
			value = o.Value
		}
	}
	return value
}

const (
	jaasMax    = 1 << 20 // bytes
	modulesMax = 100
)

// ParseJaas parses a JAAS configuration of one or more lines, with or without an enclosing section such as KafkaServer
// { ... }. Errors never include the values of options.
func ParseJaas(text string) ([]Module, error) {
	if len(text) > jaasMax {
		return nil, fmt.Errorf("the JAAS configuration is larger than %d bytes", jaasMax)
	}
	tokens, err := jaasTokens(text)
	if err != nil {
		return nil, err
	}
	if len(tokens) == 1 && tokens[0].quoted { // the whole value is quoted, as in an environment file
		if tokens, err = jaasTokens(tokens[0].text); err != nil {
			return nil, err
		}
	}
	if len(tokens) > 2 && tokens[1] == (jaasToken{text: "{"}) {
		tokens = tokens[2:]
		if end := len(tokens) - 1; tokens[end].is(";") {
			tokens = tokens[:end]
		}
		if end := len(tokens) - 1; end < 0 || !tokens[end].is("}") {
			return nil, errors.New("the JAAS section has no closing }")
		} else {
			tokens = tokens[:end]
		}
	}
	var out []Module
	for len(tokens) > 0 {
		var m Module
		if m, tokens, err = jaasModule(tokens); err != nil {
			return nil, err
		}
		if out = append(out, m); len(out) > modulesMax {
			return nil, fmt.Errorf("the JAAS configuration has more than %d login modules", modulesMax)
		}
	}
	if len(out) == 0 {
		return nil, errors.New("the JAAS configuration is empty")
	}
	return out, nil
}

// jaasToken is a word, a quoted string or a punctuation character.
type jaasToken struct {
	text   string
	quoted bool
	rest   int // bytes from the start of the token to the end of the trimmed text
}

func (t jaasToken) is(sign string) bool { return !t.quoted && t.text == sign }

func jaasTokens(text string) (out []jaasToken, err error) {
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		switch c := text[0]; {
		case strings.HasPrefix(text, "//"):
			_, text, _ = strings.Cut(text, "\n")
		case strings.HasPrefix(text, "/*"):
			_, text, _ = strings.Cut(text, "*/")
		case strings.IndexByte("{};=", c) >= 0:
			out, text = append(out, jaasToken{text: text[:1], rest: len(text)}), text[1:]
		case c == '"' || c == '\'':
			var value string
			rest := len(text)
			if value, text, err = jaasQuoted(text); err != nil {
				return nil, err
			}
			out = append(out, jaasToken{value, true, rest})
		default:
			end := strings.IndexAny(text, "{};=\"' \t\r\n")
			if end < 0 {
				end = len(text)
			}
			if strings.ContainsAny(text[:end], "\u201c\u201d\u201e\u2018\u2019") {
				return nil,
					errors.New("the JAAS configuration contains typographic quotation marks: replace them with \"")
			}
			out, text = append(out, jaasToken{text: text[:end], rest: len(text)}), text[end:]
		}
	}
	return out, nil
}

func jaasQuoted(text string) (value, rest string, err error) {
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		switch c := text[i]; {
		case c == text[0]:
			return b.String(), text[i+1:], nil
		case c == '\\' && i+1 < len(text):
			i++
			if at := strings.IndexByte("ntr", text[i]); at >= 0 {
				b.WriteByte("\n\t\r"[at])
			} else {
				b.WriteByte(text[i])
			}
		default:
			b.WriteByte(c)
		}
	}
	return "", "", errors.New("a closing quotation mark is missing")
}

// jaasModule parses one module of the form CLASS FLAG NAME=VALUE ... ;
func jaasModule(tokens []jaasToken) (m Module, rest []jaasToken, err error) {
	if len(tokens) < 2 || !isFlag(tokens[1].text) {
		return m, nil, errors.New("expected CLASS required NAME=\"VALUE\" … ;")
	}
	m.Class, tokens = tokens[0].text, tokens[2:]
	for len(tokens) > 0 && !tokens[0].is(";") {
		if len(tokens) < 3 || !tokens[1].is("=") || tokens[0].quoted {
			return m, nil,
				fmt.Errorf("an option of %s does not have the form NAME=\"VALUE\", or the final semicolon is missing",
					m.Class)
		}
		m.Options = append(m.Options, Option{tokens[0].text, Secret(tokens[2].text)})
		tokens = tokens[3:]
	}
	if len(tokens) == 0 {
		return m, nil, errors.New("the final semicolon is missing")
	}
	return m, tokens[1:], nil
}

func isFlag(word string) bool {
	switch strings.ToLower(word) {
	case "required", "requisite", "sufficient", "optional":
		return true
	}
	return false
}
