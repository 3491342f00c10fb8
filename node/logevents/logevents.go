// Package logevents lists every message that a node logs. The table supplies the description field of log records
// and the content of docs/reference/log-events.md.
//
// See design record 46.
package logevents

import (
	"context"
	"log/slog"
	"slices"
	"strings"
)

// DescriptionKey is the log field that explains an event in plain English.
const DescriptionKey = "description"

// Event describes the log records that have one msg value.
type Event struct {
	// Msg is stable, because operators alert on it. If it ends in ": ", the cause follows in the same value.
	Msg         string
	Level       slog.Level
	Fields      string // the keys that a record can have, separated by spaces
	Description string
	Action      string // Markdown; empty if the operator has nothing to do
}

var events = slices.Concat(stateEvents, tierEvents, nodeEvents, configEvents, storageEvents, securityEvents,
	registryEvents, mirrorEvents, healingEvents, icebergEvents, debugEvents)

// Find returns the event of a msg value.
func Find(msg string) (Event, bool) {
	i := slices.IndexFunc(events, func(e Event) bool { return e.Msg == msg })
	if i < 0 {
		i = slices.IndexFunc(events, func(e Event) bool {
			return strings.HasSuffix(e.Msg, ": ") && strings.HasPrefix(msg, e.Msg)
		})
	}
	if i < 0 {
		return Event{}, false
	}
	return events[i], true
}

// Describe returns a handler that appends the event's description to each record and passes the record to next.
// A record that has its own, more specific description keeps it.
func Describe(next slog.Handler) slog.Handler { return describer{next} }

type describer struct{ slog.Handler }

func (d describer) WithAttrs(attrs []slog.Attr) slog.Handler {
	return describer{d.Handler.WithAttrs(attrs)}
}

func (d describer) WithGroup(name string) slog.Handler { return describer{d.Handler.WithGroup(name)} }

func (d describer) Handle(ctx context.Context, r slog.Record) error {
	described := false
	r.Attrs(func(a slog.Attr) bool {
		described = a.Key == DescriptionKey
		return !described
	})
	if event, ok := Find(r.Message); ok && !described {
		r = r.Clone()
		r.AddAttrs(slog.String(DescriptionKey, event.Description))
	}
	return d.Handler.Handle(ctx, r)
}
