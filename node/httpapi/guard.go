package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"odradek/core/security"
	"odradek/core/security/access"
	"odradek/internal/base/weborigin"
	"odradek/net/secure"
	"odradek/node/internal/httptls"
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
	Authenticates() (sasl, certificates bool)
	ACLs() *access.Rules
}

// GroupNode is a Node whose tokens and certificates can name groups. runtime.Node implements it.
type GroupNode interface {
	Node
	Identify(user string, secret security.Secret) (access.Principal, access.Groups, error)
	GroupReader() *security.GroupReader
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
	origins, gate := http.NewCrossOriginProtection(), weborigin.NewGate(e.options.Address, e.options.Hosts)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		caller := &Caller{node: node, log: e.options.Log,
			Subject: access.Subject{Principal: access.Anonymous(), Host: access.Host(r.RemoteAddr), Listener: e.key()}}
		// The page of another site has no credentials, so a listener that requires them can have any name.
		needsName := !gate.Exposed || !e.requiresCredentials(node)
		switch {
		case needsName && !gate.Admits(r):
			WriteError(w, forbidden, "Request rejected: "+weborigin.UnknownHost(r)+".")
		case origins.Check(r) != nil:
			WriteError(w, forbidden, "Cross-origin requests from a browser are not allowed.")
		case e.authenticate(w, r, caller):
			e.admit(w, r, caller, next)
		}
	})
}

func (e *Endpoint) requiresCredentials(node Node) bool {
	passwords, certificates := node.Authenticates()
	return e.policy.required || passwords || certificates
}

// admit serves a request, unless its principal would occupy more than its share of the connections.
func (e *Endpoint) admit(w http.ResponseWriter, r *http.Request, c *Caller, next http.Handler) {
	if !e.requests.TryAcquire(c.Principal.Name) {
		w.Header().Set("Retry-After", "1")
		w.Header().Set("Connection", "close")
		WriteError(w, tooManyRequests, fmt.Sprintf("%s has too many requests in progress on this node; send fewer "+
			"at a time.", c.Principal))
		return
	}
	defer e.requests.Release(c.Principal.Name)
	defer e.connections.protect(r.Context())()
	next.ServeHTTP(w, r.WithContext(WithCaller(r.Context(), c)))
}

// verify checks a password or a token. After too many failures it blocks further password attempts. It never blocks a
// valid token, because tokens cannot be guessed.
func (e *Endpoint) verify(c *Caller) (blocked bool, err error) {
	if blocked = !e.failures.Allows(c.Host, c.User); blocked && c.User != "" {
		return true, nil
	}
	if node, ok := c.node.(GroupNode); ok {
		c.Principal, c.Groups, err = node.Identify(c.User, c.Secret)
	} else {
		c.Principal, err = c.node.Authenticate(c.User, c.Secret)
	}
	switch {
	case err == nil:
		e.failures.Succeed(c.Host, c.User)
		return false, nil
	case !blocked:
		e.failures.Fail(c.Host, c.User, string(c.Secret))
	}
	return blocked, err
}

// authenticate sets the caller's principal, or writes an error and returns false.
func (e *Endpoint) authenticate(w http.ResponseWriter, r *http.Request, c *Caller) bool {
	user, secret, given := r.BasicAuth()
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "bearer") {
		secret, given = strings.TrimSpace(token), true
	}
	var err error
	passwords, certificates := c.node.Authenticates() // dynamic properties can add listeners
	switch passwords = passwords || e.policy.passwords; {
	case passwords && e.policy.tls.Refuses(r):
		WriteError(w, forbidden, "Request rejected: "+httptls.Refusal(e.options.Name+".ssl")+".")
		return false
	case passwords && given:
		c.User, c.Secret = user, security.Secret(secret)
		var blocked bool
		if blocked, err = e.verify(c); blocked {
			w.Header().Set("Retry-After", "60")
			WriteError(w, tooManyRequests, "Too many failed authentication attempts; try again in a minute.")
			return false
		}
	case e.policy.mutualTLS && r.TLS != nil && len(r.TLS.PeerCertificates) > 0:
		c.Principal, err = secure.User(r.TLS, e.policy.names)
		if node, ok := c.node.(GroupNode); ok && err == nil {
			c.Groups, err = secure.Groups(r.TLS, c.Principal, node.GroupReader())
		}
	case passwords:
		challenge(w, passwords, "Authentication is required; send your Kafka user name and password with HTTP "+
			"Basic authentication, or send a bearer token.")
		return false
	case e.policy.required || certificates:
		challenge(w, passwords, "Authentication is required; connect with a TLS client certificate.")
		return false
	}
	if err != nil {
		e.options.Log.Warn("http-authentication-failed", "listener", e.key(), "user", fmt.Sprintf("%.256s", user),
			"host", c.Host, "reason", err.Error())
		challenge(w, passwords, "Authentication failed: "+err.Error()+".")
	}
	return err == nil
}

func challenge(w http.ResponseWriter, passwords bool, message string) {
	if passwords {
		w.Header().Set("WWW-Authenticate", `Basic realm="odradek", charset="UTF-8"`)
	}
	WriteError(w, unauthenticated, message)
}
