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

// reportReady reports the node's addresses, as a log line if the log format is JSON, and otherwise as a banner.
func reportReady(out io.Writer, given *settings.Settings, log *slog.Logger, node *runtime.Node, cfg *config.Node,
	adm *admin.Server, services *embeddedServices) {
	if given.Process("log.format") != "json" {
		banner(out, node, cfg, adm, services)
		return
	}
	clients, controllers := listening(node, cfg)
	attrs := []any{"clients", strings.Join(clients, ","), "controllers", strings.Join(controllers, ","), "data",
		strings.Join(cfg.LogDirs, ","), "durable", cfg.Topic.Durable()}
	if adm != nil {
		attrs = append(attrs, "admin", adm.URL(), "console", services.console)
	}
	if services.registry != "" {
		attrs = append(attrs, "registry", services.registry)
	}
	if services.proxy != "" {
		attrs = append(attrs, "proxy", services.proxy)
	}
	log.Info("Odradek is ready", attrs...)
}

// droppedLinesMessage returns the JSON line that replaces n lines which were dropped because nothing read the log.
func droppedLinesMessage(n int) string {
	return jsonLine("lines of this log were left out: nobody read it", "lines", n)
}

// jsonLine formats an event with one field, for the places that cannot write through the logger.
func jsonLine(msg, key string, value any) string {
	event, _ := logevents.Find(msg)
	line, _ := json.Marshal(map[string]any{"level": event.Level, "msg": msg, key: value,
		logevents.DescriptionKey: event.Description})
	return string(line)
}

// ExitError is the reason why a node exits or fails to start. Line is that reason in the format of the node's log.
type ExitError struct {
	Err  error
	Line string
}

func (e ExitError) Error() string { return e.Err.Error() }
func (e ExitError) Unwrap() error { return e.Err }

// asLogged wraps an error so that it is printed as a JSON line, if the log format is JSON.
func (f *serveFlags) asLogged(err error) error {
	if err == nil {
		return nil
	}
	given, gatherErr := settings.Gather(settings.Sources{File: f.config, Environ: os.Environ(), Set: f.set})
	if gatherErr != nil || given.Process("log.format") != "json" {
		return err
	}
	return ExitError{err, jsonLine("the node ends", "reason", err.Error())}
}
