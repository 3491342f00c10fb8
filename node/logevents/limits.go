package logevents

import (
	"log/slog"
	"slices"

	"odradek/net/loglimit"
)

// stateChanges are the events that are never rate-limited. Each records a change of state, so a failing request cannot
// cause one, and a missing record would mislead the reader about the current state.
var stateChanges = []string{
	"topic-created", "topic-deleted", "partitions-created", "config-changed", "leader-changed", "unclean-election",
	"segments-deleted", "compacted", "move-begun", "moved", "mended", "committed-cut", "fenced", "voters",
	"log-diverged", "disk-full", "disk-room", "given up", "node connected", "node not reached",
	"new certificates are in use", "log-level-changed",
	"isr-shrunk", "isr-expanded", "demoted", "demotion-ended", "withdrawn", "withdrawal-ended",
}

// resourceFields name something that exists on the node or in the cluster. Records about different resources are
// counted separately, so that the log names every corrupt partition, for example.
var resourceFields = []string{"topic", "partition", "id", "from", "path", "file", "key", "listener", "broker", "node"}

// widespreadEvents are rate-limited by msg only, not per resource, because one cause can affect any number of
// resources.
var widespreadEvents = []string{"fetch-refused", "fault"}

// Limit returns a logger that suppresses repeated events. An event is limited unless this file exempts it.
func Limit(log *slog.Logger) *slog.Logger { return loglimit.Wrap(log, ruleFor) }

func ruleFor(r slog.Record) loglimit.Rule {
	kind := r.Message
	if event, ok := Find(kind); ok {
		kind = event.Msg // without the cause
	}
	if slices.Contains(stateChanges, kind) {
		return loglimit.Rule{}
	}
	var host, resource string
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "host" {
			host = a.Value.String()
		} else if slices.Contains(resourceFields, a.Key) && !slices.Contains(widespreadEvents, kind) {
			resource += a.String() + " "
		}
		return true
	})
	if host != "" {
		return loglimit.ForClient(kind, host)
	}
	return loglimit.ForEvent(kind, resource)
}
