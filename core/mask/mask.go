// Package mask says what a recording holds in place of what it must not hold: passwords, names of
// users, what members of groups tell one another.
//
// A stand-in is as long as what it stands for, and equal values get equal stand-ins. So a core that is
// told stand-ins decides as the one that was told the truth.
package mask

import (
	"crypto/sha256"
	"strconv"
	"strings"

	"odradek/core/prng"
)

// Masks makes the stand-ins of one incarnation of a node.
type Masks struct {
	// Blank makes all stand-ins of one length the same. Decisions are compared so: a replay has
	// stand-ins where the node had the values.
	Blank bool
	// Tokens returns the password that a token has in a replay; nil: there is no such token.
	Tokens func(hmac []byte) []byte

	key   [32]byte
	users bool
	words map[string]string // of names, with their stand-ins
	taken map[string]bool
	last  [2]string // the name that was asked for last, and its stand-in
	zeros []byte
}

// New returns masks. Nobody who lacks the key can try guesses against a stand-in; it is never
// written. With users, their names stay as they are.
func New(key [32]byte, users bool) *Masks {
	return &Masks{key: key, users: users, words: map[string]string{}, taken: map[string]bool{}}
}

// Rule changes a shallow copy of each value of one type before it is written. It may replace texts,
// bytes and lists of texts, and set anything to zero; it must not write to what the copy points to.
//
// Bytes in a type without a rule are written as zeros.
type Rule struct {
	Of    any               // a nil pointer to the type
	Apply func(pointer any) // it leaves other types alone
}

// Of makes a rule.
func Of[T any](apply func(*T)) Rule {
	return Rule{(*T)(nil), func(p any) {
		if v, ok := p.(*T); ok {
			apply(v)
		}
	}}
}

// Keep is the rule of a type whose bytes are no secret.
func Keep[T any]() Rule { return Rule{Of: (*T)(nil)} }

// Zeros stands for bytes of which only the length decides anything. Nobody may write to them.
func (m *Masks) Zeros(b []byte) []byte {
	if len(b) == 0 {
		return b
	}
	if len(m.zeros) < len(b) {
		m.zeros = make([]byte, len(b))
	}
	return m.zeros[:len(b):len(b)]
}

// Text stands for a text of which only the length decides anything.
func Text(s string) string { return strings.Repeat("x", len(s)) }

// Nullable applies a mask to a text that may be missing.
func Nullable(s *string, mask func(string) string) *string {
	if s == nil || *s == "" {
		return s
	}
	masked := mask(*s)
	return &masked
}

// scramble replaces bytes by as many others, which depend on all of them.
func (m *Masks) scramble(b []byte) {
	if len(b) == 0 {
		return
	}
	h := sha256.New()
	h.Write(m.key[:])
	h.Write(b)
	source := prng.New([32]byte(h.Sum(nil)))
	source.Bytes(b)
}

// User stands for the name of a user, a principal, or a list of principals. Each word is replaced by
// itself, so that "alice" and "User:alice" still belong together.
func (m *Masks) User(name string) string {
	switch {
	case m.users || name == "" || name == anonymous && !m.Blank:
		return name
	case m.Blank:
		return Text(name)
	case name == m.last[0]:
		return m.last[1]
	}
	out := []byte(name)
	for at := 0; at < len(name); at++ {
		end := at
		for end < len(name) && inWord(name[end]) {
			end++
		}
		copy(out[at:], m.word(name[at:end]))
		at = end
	}
	m.last = [2]string{strings.Clone(name), string(out)}
	return m.last[1]
}

// Users stands for several.
func (m *Masks) Users(names []string) (masked []string) {
	for _, name := range names {
		masked = append(masked, m.User(name))
	}
	return masked
}

// Entity stands for the name of what a quota is for.
func (m *Masks) Entity(kind string, name *string) *string {
	if kind != "user" {
		return name
	}
	return Nullable(name, m.User)
}

const anonymous = "ANONYMOUS"

func inWord(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0x80
}

const (
	wordsMost = 100_000 // that are remembered
	triesMost = 500     // for a short stand-in that no other word has
	letters   = "abcdefghijklmnopqrstuvwxyz0123456789"
)

func (m *Masks) word(word string) string {
	switch word {
	case "", "User", "Group", "Member", anonymous, "CN", "OU", "O", "L", "ST", "C", "DC":
		return word
	}
	if known, ok := m.words[word]; ok {
		return known
	}
	var other string
	for try := 0; try == 0 || m.taken[other] && try < triesMost; try++ {
		b := []byte(word + " " + strconv.Itoa(try))
		m.scramble(b)
		for i := range b {
			b[i] = letters[int(b[i])%len(letters)]
		}
		other = string(b[:len(word)])
	}
	if len(m.words) < wordsMost && len(word) < 16 { // longer ones do not meet by chance
		m.words[strings.Clone(word)], m.taken[other] = other, true
	}
	return other
}

// Token stands for the password of a delegation token.
func (m *Masks) Token(hmac []byte) []byte {
	if !m.Blank && m.Tokens != nil {
		if other := m.Tokens(hmac); other != nil {
			return other
		}
	}
	return m.Zeros(hmac)
}

// KeepsUsers reports whether their names stay as they are.
func (m *Masks) KeepsUsers() bool { return m.users }
