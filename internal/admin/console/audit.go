package console

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"

	"odradek/net/loglimit"
)

// maxAuditedBytes is the length at which an audit event truncates a command.
const maxAuditedBytes = 2200

// audit logs an attempted change. The brokers' own audit events are not sufficient: they lack the browser's address, do
// not cover produced records or offset resets, and require an authorizer.
func (c *Console) audit(r *http.Request, a *changeAttempt) {
	host, _, _ := net.SplitHostPort(r.RemoteAddr)
	outcome, rule := "done", loglimit.Rule{}
	switch {
	case a.status == http.StatusUnauthorized || a.status == http.StatusForbidden:
		outcome, rule = "denied", loglimit.ForClient("console change", host)
	case a.status >= http.StatusInternalServerError: // the cluster may have applied the change
		outcome = "unknown"
	case a.status == http.StatusConflict: // a change with several steps may have been applied in part
		outcome = "failed"
	case a.status >= http.StatusBadRequest:
		outcome, rule = "invalid", loglimit.ForClient("console change", host)
	}
	cmp.Or(c.options.Log, slog.Default()).Log(loglimit.With(context.Background(), rule), slog.LevelInfo,
		"console change", "user", a.session.login(), "host", host, "request", r.URL.Path,
		"command", shorten(a.script, maxAuditedBytes), "outcome", outcome)
}

func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return cutText([]byte(text), limit) + "…"
}
