package weborigin

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
)

// Gate defends a listener against DNS rebinding. A web page can resolve its own name to the listener's address and then
// read the responses, but its requests still carry that name. The zero Gate accepts only loopback names.
type Gate struct {
	Names   []string // the other host names of the listener
	Exposed bool     // the listener is not bound to a loopback address
}

// NewGate returns the gate of a listener that is bound to address.
func NewGate(address string, names []string) Gate {
	return Gate{Names: append(slices.Clip(names), hostOf(address)), Exposed: !Loopback(address)}
}

// privateSuffixes end the names that cannot be registered in the public DNS.
var privateSuffixes = []string{".localhost", ".local", ".internal", ".svc", ".home.arpa"}

// Knows reports whether the host name of a request cannot be that of another site.
func (g Gate) Knows(r *http.Request) bool {
	name := strings.ToLower(hostOf(r.Host))
	if Loopback(name) || slices.ContainsFunc(g.Names, func(n string) bool { return strings.EqualFold(n, name) }) {
		return true
	}
	private := slices.ContainsFunc(privateSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
	unregistered := private || !strings.Contains(name, ".") || net.ParseIP(name) != nil
	return g.Exposed && unregistered
}

// Admits is like Knows, but an exposed listener also admits programs other than browsers under any name, because they
// reach it through load balancers whose names the node does not know.
func (g Gate) Admits(r *http.Request) bool { return g.Knows(r) || g.Exposed && !fromBrowser(r) }

// fromBrowser reports whether a browser may have sent a request. A page can change User-Agent and omit Referer. It
// cannot remove Origin from a write or Accept-Language from any request, and it cannot add a Sec-Fetch header.
func fromBrowser(r *http.Request) bool {
	has := func(name string) bool { return len(r.Header[name]) > 0 }
	if slices.ContainsFunc([]string{"Origin", "Referer", "Sec-Fetch-Site"}, has) {
		return true
	}
	// The fetch function of Node.js also sends Accept-Language, but no browser sends Sec-Fetch-Mode alone.
	return strings.HasPrefix(r.UserAgent(), "Mozilla/") || has("Accept-Language") && !has("Sec-Fetch-Mode")
}

// UnknownHost returns the reason for rejecting a request that has not passed a node's gate.
func UnknownHost(r *http.Request) string {
	return fmt.Sprintf("this listener does not accept the host name %.255q, because it could belong to another web "+
		"site; use localhost, or add the name to console.hosts on the node", hostOf(r.Host))
}

// Local reports whether a request names a loopback host, and has not passed through a proxy.
func Local(r *http.Request) bool { return Gate{}.Knows(r) && Direct(r) }

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return strings.Trim(address, "[]")
}
