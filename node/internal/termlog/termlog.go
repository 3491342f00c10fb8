// Package termlog formats a node's log for a person at a terminal.
package termlog

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"odradek/node/logevents"
)

const (
	width  = 100
	indent = "        " // as wide as the time
	// bannerWait is how long lines wait for the banner. A slow start must show its progress.
	bannerWait = 2 * time.Second
	// repeatInterval is how long a line is not printed twice in a row.
	repeatInterval = time.Minute
)

// Screen prints the banner and then the log. It is safe for concurrent use.
type Screen struct {
	out io.Writer

	mu        sync.Mutex       // guards out and the fields below
	held      *strings.Builder // the lines that wait for the banner; nil after Flush
	described map[string]bool
	last      string
	lastTime  time.Time
}

// New returns a Screen. Call Flush before the process exits.
func New(out io.Writer) *Screen {
	s := &Screen{out: out, held: new(strings.Builder), described: map[string]bool{}}
	time.AfterFunc(bannerWait, s.Flush)
	return s
}

// Write prints the banner, followed by the lines that have waited for it.
func (s *Screen) Write(banner []byte) (int, error) {
	defer s.Flush()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.Write(banner)
}

// Flush ends the wait for the banner.
func (s *Screen) Flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held != nil {
		fmt.Fprint(s.out, s.held)
		s.held = nil
	}
}

// Handler returns the handler that logs to the screen. It does not filter by level.
func (s *Screen) Handler() slog.Handler { return handler{screen: s} }

type handler struct {
	screen *Screen
	group  string // the prefix of keys
	fields []string
}

func (handler) Enabled(context.Context, slog.Level) bool { return true }

func (h handler) WithGroup(name string) slog.Handler {
	h.group += name + "."
	return h
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	for _, a := range attrs {
		h.add(a)
	}
	return h
}

func (h *handler) add(a slog.Attr) {
	value := a.Value.Resolve().String()
	if strings.ContainsAny(value, ` "`) {
		value = strconv.Quote(value)
	}
	if value != "" {
		h.fields = append(slices.Clip(h.fields), h.group+a.Key+"="+printable(value))
	}
}

// printable prevents names that clients have chosen from controlling the terminal.
func printable(text string) string {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

func (h handler) Handle(_ context.Context, r slog.Record) error {
	for a := range r.Attrs {
		h.add(a)
	}
	if r.Level == slog.LevelInfo && isRedundant(r.Message, h.fields) {
		return nil
	}
	return h.screen.print(&r, h.fields)
}

// isRedundant reports whether the banner or another line implies an event.
func isRedundant(msg string, fields []string) bool {
	switch msg {
	case "odradek starts", "ready", "left":
		return true
	case "stopped":
		return len(fields) > 0 && fields[0] == "clean=true"
	case "config-changed":
		return slices.ContainsFunc(fields, func(field string) bool { return strings.HasPrefix(field, "name=__") })
	}
	return false
}

func (s *Screen) print(r *slog.Record, fields []string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	words := append([]string{printable(r.Message)}, fields...)
	if r.Level != slog.LevelInfo {
		words[0] = r.Level.String() + " " + words[0]
	}
	content := strings.Join(words, " ")
	if content == s.last && r.Level >= slog.LevelInfo && r.Time.Sub(s.lastTime) < repeatInterval {
		return nil
	}
	s.last, s.lastTime = content, r.Time
	text := fill(r.Time.Format(time.TimeOnly), words)
	// The description of a message that is a sentence would repeat it.
	if r.Level >= slog.LevelWarn && !strings.Contains(r.Message, " ") && !s.described[r.Message] {
		if event, ok := logevents.Find(r.Message); ok {
			s.described[r.Message] = true
			text += fill(indent, []string{event.Description})
		}
	}
	out := s.out
	if s.held != nil {
		out = s.held
	}
	_, err := io.WriteString(out, text)
	return err
}

// fill wraps fields at the width. It splits only a field that is longer than a line.
func fill(line string, fields []string) string {
	var done strings.Builder
	for _, field := range fields {
		words := []string{field}
		if len(indent)+len(field) >= width {
			words = strings.Split(field, " ")
		}
		for _, word := range words {
			if len(line) > len(indent) && len(line)+len(word) >= width {
				done.WriteString(line + "\n")
				line = indent
			}
			line += " " + word
		}
	}
	return done.String() + line + "\n"
}
