// Package mask replaces sensitive values in flight recordings, such as passwords, user names and the data that group
// members exchange. A replacement has the same length as the original, and equal values get equal replacements. A core
// that replays the masked events therefore makes the same decisions. Start with Masks and Rule.
//
// See design record 27.
package mask

import (
	"crypto/sha256"
	"strconv"
	"strings"

	"odradek/core/base/prng"
)

// Masks generates the replacements for one process.
type Masks struct {
	// Blank makes all replacements of the same length equal. It is used to compare decisions, because a replay has
	// replacements where the node had real values.
	Blank bool
	// Tokens returns the password that a delegation token has in a replay, or nil for an unknown token.
	Tokens func(hmac []byte) []byte

	key              [32]byte
	users            bool
	words            map[string]string // the replacement of each word of a name
	usedReplacements map[string]bool
	last             [2]string // caches the last name and its replacement
	zeros            []byte
}

// New returns a Masks. The key is never recorded, so a reader cannot test guesses against a replacement. If users is
// true, user names are not masked.
func New(key [32]byte, users bool) *Masks {
	return &Masks{key: key, users: users, words: map[string]string{}, usedReplacements: map[string]bool{}}
}

// Rule modifies a shallow copy of each value of one type before it is recorded. It may replace strings, byte slices and
// string slices, and may zero any field. It must not write through the copy's pointers. Byte slices in a type without a
// rule are recorded as zeros.
type Rule struct {
	Of    any               // a nil pointer to the type
	Apply func(pointer any) // ignores other types
}

// Of returns a Rule for the type T.
func Of[T any](apply func(*T)) Rule {
	return Rule{(*T)(nil), func(p any) {
		if v, ok := p.(*T); ok {
			apply(v)
		}
	}}
}

// Keep returns a Rule that records the byte slices of T unchanged.
func Keep[T any]() Rule { return Rule{Of: (*T)(nil)} }

// Zeros masks bytes of which only the length matters. The result is shared and must not be modified.
func (m *Masks) Zeros(b []byte) []byte {
	if len(b) == 0 {
		return b
	}
	if len(m.zeros) < len(b) {
		m.zeros = make([]byte, len(b))
	}
	return m.zeros[:len(b):len(b)]
}

// Text masks a string of which only the length matters.
func Text(s string) string { return strings.Repeat("x", len(s)) }

// Nullable applies a mask to a nullable string.
func Nullable(s *string, mask func(string) string) *string {
	if s == nil || *s == "" {
		return s
	}
	masked := mask(*s)
	return &masked
}

// scramble overwrites b with pseudorandom bytes that are derived from its contents and the key.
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

// User masks a user name, a principal or a list of principals. It replaces each word separately, so that "alice" and
// "User:alice" still match.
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

// Users applies User to each name.
func (m *Masks) Users(names []string) (masked []string) {
	for _, name := range names {
		masked = append(masked, m.User(name))
	}
	return masked
}

// Entity masks the name of a quota entity if it is a user.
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
	maxWords = 100_000 // the number of remembered words
	maxTries = 500     // the attempts to find an unused replacement for a short word
	letters  = "abcdefghijklmnopqrstuvwxyz0123456789"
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
	for try := 0; try == 0 || m.usedReplacements[other] && try < maxTries; try++ {
		b := []byte(word + " " + strconv.Itoa(try))
		m.scramble(b)
		for i := range b {
			b[i] = letters[int(b[i])%len(letters)]
		}
		other = string(b[:len(word)])
	}
	if len(m.words) < maxWords && len(word) < 16 { // longer words do not collide by chance
		m.words[strings.Clone(word)], m.usedReplacements[other] = other, true
	}
	return other
}

// Token masks the password of a delegation token.
func (m *Masks) Token(hmac []byte) []byte {
	if !m.Blank && m.Tokens != nil {
		if other := m.Tokens(hmac); other != nil {
			return other
		}
	}
	return m.Zeros(hmac)
}

// KeepsUsers reports whether user names are recorded unmasked.
func (m *Masks) KeepsUsers() bool { return m.users }
