package logevents

import (
	"log/slog"
	"slices"
	"strings"
	"sync"

	"odradek/node/loglevel"
)

// debugEvents concern log levels, and include those that only the level DEBUG enables.
var debugEvents = []Event{
	{Msg: "log-level-changed", Level: slog.LevelWarn, Fields: "logger to",
		Description: "an administrator changed a log level, until the next restart"},
	{Msg: "request", Level: slog.LevelDebug, Fields: "request version user client peer listener duration error",
		Description: "the node responded to a request"},
	{Msg: "connection-opened", Level: slog.LevelDebug, Fields: "peer listener",
		Description: "the node accepted a connection"},
	{Msg: "connection-ended", Level: slog.LevelDebug, Fields: "peer listener", Description: "a connection ended"},
	{Msg: "replica-decision", Level: slog.LevelDebug, Fields: "decision topic partition broker reason",
		Description: "why a leader rejected a batch or changed an ISR"},
	{Msg: "group-decision", Level: slog.LevelDebug, Fields: "decision group member reason",
		Description: "why a coordinator rebalanced a group or removed a member"},
}

// byPrefix assigns loggers by the prefix of an event's msg. It overrides the default logger of the table that lists the
// event.
var byPrefix = []struct {
	logger   loglevel.Logger
	prefixes string // prefixes of msg, separated by commas
}{
	{loglevel.Authorizer, "change,refused by the ACLs,access-not-enforced"},
	{loglevel.Cleaner, "compacted,not-compacted"},
	{loglevel.Config, "config-changed,topic-config-ignored,dynamic-config-"},
	{loglevel.Controller, "fenced,demot,registration-refused,topic-,partitions-created,unclean-election"},
	{loglevel.Group, "group-,groups-,share-,streams-,dead-letters-"},
	{loglevel.Network, "connection-,memory-pressure"},
	{loglevel.Quorum, "vote,left-quorum,stays-voter,snapshot-,metadata-conflict,deletions-paused"},
	{loglevel.Node, "ready,left,stopped,cannot-join,fault,not-taken-over,clock"},
	{loglevel.Replica, "replica-decision"},
	{loglevel.Request, "request"},
	{loglevel.Storage, "segments-deleted,disk-,move,mended,scrubbed,damaged,log-cut,stray-,case-collision"},
	{loglevel.Transaction, "transaction"},
}

var loggers = sync.OnceValue(func() map[string]loglevel.Logger {
	out := map[string]loglevel.Logger{}
	for logger, table := range map[loglevel.Logger][]Event{loglevel.Replica: stateEvents, // any order: no overlap
		loglevel.Node: slices.Concat(nodeEvents, debugEvents), loglevel.Config: configEvents,
		loglevel.Storage: storageEvents, loglevel.Network: securityEvents, loglevel.Registry: registryEvents} {
		for _, e := range table {
			out[e.Msg] = logger
			for _, rule := range slices.Backward(byPrefix) { // the first rule wins
				if slices.ContainsFunc(strings.Split(rule.prefixes, ","),
					func(prefix string) bool { return strings.HasPrefix(e.Msg, prefix) }) {
					out[e.Msg] = rule.logger
				}
			}
		}
	}
	return out
})

// LoggerOf returns the logger whose level applies to a msg value.
func LoggerOf(msg string) loglevel.Logger {
	event, _ := Find(msg)
	return loggers()[event.Msg]
}
