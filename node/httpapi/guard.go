package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"odradek/core/access"
	"odradek/core/security"
	"odradek/net/secure"
	"odradek/node/weborigin"
)

// The error codes of Confluent's REST APIs.
const (
	unauthenticated = 40101
	forbidden       = 40301
	tooManyRequests = 42901
)

// Node provides the users and the ACLs. runtime.Node implements it.
type Node interface {
	Authenticate(user string, secret security.Secret) (access.Principal, error)
	ACLs() *access.Rules
}

// WriteError writes an error in the format of Confluent's REST APIs. The code starts with the HTTP status.
func WriteError(w http.ResponseWriter, code int, message string) {
	status := code
	for status > 999 {
		status /= 10
	}
	if w.Header().Get("Content-Type") == "" {
		w.Header().Set("Content-Type", "application/json")
	}
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"error_code": code, "message": message})
}

// Guard returns a handler that rejects requests from foreign web pages, authenticates the others, and passes them to
// next with a Caller in their context.
func (e *Endpoint) Guard(node Node, next http.Handler) http.Handler {
	origins, loopback := http.NewCrossOriginProtection(), weborigin.Loopback(e.options.Address)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		caller := &Caller{node: node, log: e.options.Log,
			Subject: access.Subject{Principal: access.Anonymous(), Host: access.Host(r.RemoteAddr), Listener: e.key()}}
		switch {
		case loopback && !weborigin.Named(r, e.options.Hosts):
			WriteError(w, forbidden, fmt.Sprintf("This loopback listener does not accept the host name %q; use "+
				"localhost, or add the name to console.hosts.", r.Host))
		case origins.Check(r) != nil:
			WriteError(w, forbidden, "Cross-origin requests from a browser are not allowed.")
		case e.authenticate(w, r, caller):
			next.ServeHTTP(w, r.WithContext(WithCaller(r.Context(), caller)))
		}
	})
}

// authenticate sets the caller's principal, or writes an error and returns false.
func (e *Endpoint) authenticate(w http.ResponseWriter, r *http.Request, c *Caller) bool {
	user, secret, given := r.BasicAuth()
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "bearer") {
		secret, given = strings.TrimSpace(token), true
	}
	var err error
	switch {
	case e.policy.passwords && given:
		if !e.failures.Allows(c.Host) {
			w.Header().Set("Retry-After", "60")
			WriteError(w, tooManyRequests, "Too many failed authentication attempts; try again in a minute.")
			return false
		}
		c.User, c.Secret = user, security.Secret(secret)
		if c.Principal, err = c.node.Authenticate(user, c.Secret); err != nil {
			e.failures.Fail(c.Host, user+":"+secret)
		}
	case e.policy.mutualTLS && r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		c.Principal, err = secure.User(r.TLS, e.policy.names)
	case e.policy.passwords:
		e.challenge(w, "Authentication is required; send your Kafka user name and password with HTTP Basic "+
			"authentication, or send a bearer token.")
		return false
	case e.policy.required:
		e.challenge(w, "Authentication is required; connect with a TLS client certificate.")
		return false
	}
	if err != nil {
		e.options.Log.Warn("http-authentication-failed", "listener", e.key(), "user", fmt.Sprintf("%.256s", user),
			"host", c.Host, "reason", err.Error())
		e.challenge(w, "Authentication failed: "+err.Error()+".")
	}
	return err == nil
}

func (e *Endpoint) challenge(w http.ResponseWriter, message string) {
	if e.policy.passwords {
		w.Header().Set("WWW-Authenticate", `Basic realm="odradek", charset="UTF-8"`)
	}
	WriteError(w, unauthenticated, message)
}
