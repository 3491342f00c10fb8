// Package loglimit is a log handler that suppresses repeated records and then logs how many it suppressed. Start
// reading at Wrap and Rule.
//
// See design record 46.
package loglimit

import (
	"context"
	"log/slog"
	"time"
)

// Rule defines how the handler counts a record. The zero Rule never suppresses it.
type Rule struct {
	// Kind names the records that share a window. They must all have the same limits.
	Kind string
	// Subject subdivides a kind, so that many records about one subject do not suppress records about the others. It
	// can be empty.
	Subject string
	// Client is true if Subject is the address of a client. Each address then gets its own summary.
	Client bool
	// Lines is the limit for one subject in a window.
	Lines int
	// Total is the limit for all subjects in a window. Leave it 0 only if clients cannot choose the subject.
	Total  int
	Window time.Duration
}

// The limits for records about clients.
const (
	ClientLines  = 10
	ClientTotal  = 100
	ClientWindow = 10 * time.Second
)

// ForClient returns the rule for a record about the client at host, which is empty if it is unknown.
func ForClient(kind, host string) Rule {
	return Rule{Kind: kind, Subject: host, Client: true, Lines: ClientLines, Total: ClientTotal, Window: ClientWindow}
}

// ForEvent returns the rule for any other record. The subject must not be a value that a client can choose.
func ForEvent(kind, subject string) Rule {
	return Rule{Kind: kind, Subject: subject, Lines: 5, Window: time.Minute}
}

// Policy returns the rule for a record whose context has none.
type Policy func(slog.Record) Rule

// ByMessage is the policy that counts all records with the same message together.
func ByMessage(r slog.Record) Rule { return ForEvent(r.Message, "") }

type ruleKey struct{}

// With returns a context that applies a rule to the records that are logged with it.
func With(ctx context.Context, rule Rule) context.Context {
	return context.WithValue(ctx, ruleKey{}, rule)
}

// Wrap returns a logger that limits the records it passes to log. If log is already limited, Wrap returns it, so
// that no record is counted twice.
func Wrap(log *slog.Logger, policy Policy) *slog.Logger {
	if _, limited := log.Handler().(handler); limited {
		return log
	}
	return slog.New(handler{log.Handler(), policy, &counter{log: log, windows: map[string]*window{}}})
}

// Flush logs the pending counts of a logger that Wrap returned. Call it before the process exits.
func Flush(log *slog.Logger) {
	if h, limited := log.Handler().(handler); limited {
		h.counter.flush()
	}
}

type handler struct {
	slog.Handler
	policy  Policy
	counter *counter
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.policy, h.counter}
}

func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.policy, h.counter}
}

func (h handler) Handle(ctx context.Context, r slog.Record) error {
	if filter, ok := h.Handler.(interface{ Drops(slog.Record) bool }); ok && filter.Drops(r) {
		return nil // a filtered record must not be counted as suppressed either
	}
	if r.Level < slog.LevelInfo { // debug records are never limited, because the operator has enabled them
		return h.Handler.Handle(ctx, r)
	}
	rule, ok := ctx.Value(ruleKey{}).(Rule)
	if !ok {
		rule = h.policy(r)
	}
	if rule != (Rule{}) && !h.counter.admit(rule) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}
