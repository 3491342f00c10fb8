package tcp

import (
	"context"
	"log/slog"
	"time"

	"odradek/core/security/access"
	"odradek/net/loglimit"
)

// kind is what a line of the log is about. Lines of one kind count together for each address, so
// that a flood cannot fill the log, nor hide the others.
type kind string

const (
	kindAccept    kind = "accept"
	kindAcks0     kind = "acks=0"
	kindAddress   kind = "connections of one address"
	kindBug       kind = "bug"
	kindDenied    kind = "refusals"
	kindDisk      kind = "disk"
	kindFailed    kind = "failed changes"
	kindFrame     kind = "bad frame"
	kindHandshake kind = "TLS handshake"
	kindIdle      kind = "idle"
	kindLimit     kind = "connections"
	kindLogin     kind = "login"
	kindMemory    kind = "memory"
	kindRate      kind = "connection rate"
	kindRequest   kind = "bad request"
	kindUnread    kind = "unread responses"
	kindUnserved  kind = "unserved request"

	kindConnectionMemory kind = "connection memory"
)

// lines is the log of what clients do wrong.
type lines struct {
	log    *slog.Logger
	window time.Duration
}

func (l *lines) init(log *slog.Logger) {
	l.log, l.window = loglimit.Wrap(log, loglimit.ByMessage), loglimit.ClientWindow
}

// write writes a line, unless there were too many of its kind. Args name the client as peer or
// host, if there is one.
func (l *lines) write(level slog.Level, k kind, message string, args ...any) {
	rule := loglimit.ForClient(string(k), hostOf(args))
	rule.Window = l.window
	l.log.Log(loglimit.With(context.Background(), rule), level, message, args...)
}

// hostOf is the address of the client that a line is about; empty: there is none.
func hostOf(args []any) string {
	for i := 0; i+1 < len(args); i += 2 {
		value, _ := args[i+1].(string)
		switch args[i] {
		case "peer":
			return access.Host(value)
		case "host":
			return value
		}
	}
	return ""
}

// stop logs the pending counts of suppressed lines.
func (l *lines) stop() { loglimit.Flush(l.log) }
