package httpapi

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/net/loglimit"
)

// Caller is the authenticated client of a request. Only Guard creates one.
type Caller struct {
	access.Subject
	User   string          // the name in HTTP Basic authentication; empty for a token or a certificate
	Secret security.Secret // the verified password or token, if any

	node Node
	log  *slog.Logger
}

type callerKey struct{}

// WithCaller returns a context in which a handler acts for the given caller.
func WithCaller(ctx context.Context, c *Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller in a request's context, or nil if the request did not pass through Guard.
func CallerOf(ctx context.Context) *Caller {
	c, _ := ctx.Value(callerKey{}).(*Caller)
	return c
}

// Allows reports whether the ACLs allow an operation.
func (c *Caller) Allows(operation kmsg.ACLOperation, on kmsg.ACLResourceType, name string) bool {
	rules := c.node.ACLs()
	return rules == nil || rules.Allows(&c.Subject, operation, on, name)
}

// AuditDenial logs a request that the ACLs denied. lacks names the permission, such as "WRITE TOPIC orders".
func (c *Caller) AuditDenial(request, lacks string) {
	c.log.Info("refused by the ACLs", "user", c.Principal.String(), "host", c.Host, "listener", c.Listener,
		"request", request, "lacks", []string{fmt.Sprintf("%.1100s", lacks)})
}

// AuditChange logs an attempted change if the node has an authorizer. The outcome is "done", "unknown" or an error.
// Only errors are rate-limited.
func (c *Caller) AuditChange(request, on, outcome string) {
	if c.node.ACLs() == nil {
		return
	}
	ctx := context.Background()
	if outcome == "done" || outcome == "unknown" {
		ctx = loglimit.With(ctx, loglimit.Rule{})
	}
	c.log.Log(ctx, slog.LevelInfo, "change", "user", c.Principal.String(), "host", c.Host, "listener", c.Listener,
		"request", request, "on", []string{fmt.Sprintf("%.2200s", on)}, "outcome", outcome)
}
