package cli

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"odradek/core/config"
	"odradek/node/settings"
)

// catchSIGHUP starts catching SIGHUP, so that a reload does not kill a node that is recovering or waiting for other
// nodes.
func catchSIGHUP() (hangup chan os.Signal, end func()) {
	hangup = make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	return hangup, func() { signal.Stop(hangup) }
}

// reloadOnSIGHUP reloads the certificates on each SIGHUP. It does not reload the configuration, and warns if that has
// changed, because an old password would remain valid.
func reloadOnSIGHUP(ctx context.Context, hangup <-chan os.Signal, renew func(), f *serveFlags,
	given *settings.Settings, log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-hangup:
			renew()
			now, _, err := f.gather()
			if err != nil {
				log.Warn("the node would not start again: its configuration has changed", "reason", err.Error())
			} else if keys := changedKeys(given.Entries(), now.Entries()); len(keys) > 0 {
				log.Warn("a reload reads certificates alone: what else has changed counts when the node is started "+
					"again", "keys", strings.Join(keys, ","))
			}
		}
	}
}

// changedKeys returns the keys whose values differ between two configurations.
func changedKeys(before, now []config.Entry) (keys []string) {
	last := func(entries []config.Entry) map[string]string {
		values := map[string]string{}
		for _, e := range entries {
			values[e.Key] = e.Value
		}
		return values
	}
	old, next := last(before), last(now)
	for _, e := range slices.Concat(before, now) {
		a, was := old[e.Key]
		b, is := next[e.Key]
		if name := config.Legible(e.Key); (a != b || was != is) && !slices.Contains(keys, name) {
			keys = append(keys, name)
		}
	}
	return keys
}
