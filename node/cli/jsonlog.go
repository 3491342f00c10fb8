package cli

import (
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"strings"

	"odradek/core/config"
	"odradek/node/admin"
	"odradek/node/logevents"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// tellReady tells what runs where: who collects logs in a line of them, and people by the banner.
func tellReady(out io.Writer, given *settings.Settings, log *slog.Logger, node *runtime.Node, cfg *config.Node,
	adm *admin.Server, beside *attached) {
	if given.Process("log.format") != "json" {
		banner(out, node, cfg, adm, beside)
		return
	}
	clients, controllers := listening(node, cfg)
	said := []any{"clients", strings.Join(clients, ","), "controllers", strings.Join(controllers, ","), "data",
		strings.Join(cfg.LogDirs, ","), "durable", cfg.Topic.Durable()}
	if adm != nil {
		said = append(said, "admin", adm.URL(), "console", beside.console)
	}
	if beside.registry != "" {
		said = append(said, "registry", beside.registry)
	}
	if beside.proxy != "" {
		said = append(said, "proxy", beside.proxy)
	}
	log.Info("Odradek is ready", said...)
}

// lostLines is a line of JSON in the place of those that nobody read.
func lostLines(n int) string {
	return jsonLine("lines of this log were left out: nobody read it", "lines", n)
}

// jsonLine formats an event with one field, for the places that cannot write through the logger.
func jsonLine(msg, key string, value any) string {
	event, _ := logevents.Find(msg)
	line, _ := json.Marshal(map[string]any{"level": event.Level, "msg": msg, key: value,
		logevents.DescriptionKey: event.Description})
	return string(line)
}

// LastWords is why a node ends or does not start, as its log is written.
type LastWords struct {
	Err  error
	Line string
}

func (e LastWords) Error() string { return e.Err.Error() }
func (e LastWords) Unwrap() error { return e.Err }

// asLogged has an error end the log as JSON, where that is JSON.
func (f *serveFlags) asLogged(err error) error {
	if err == nil {
		return nil
	}
	given, wrong := settings.Gather(settings.Sources{File: f.config, Environ: os.Environ(), Set: f.set})
	if wrong != nil || given.Process("log.format") != "json" {
		return err
	}
	return LastWords{err, jsonLine("the node ends", "reason", err.Error())}
}
