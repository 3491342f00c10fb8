// Package weborigin distinguishes requests of local users from requests that a remote web page or a proxy sent to a
// loopback listener.
package weborigin

import (
	"net"
	"net/http"
	"slices"
	"strings"
)

// Loopback reports whether a host, with or without a port, refers to this machine without a DNS lookup.
func Loopback(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.Trim(host, "[]")
	ip := net.ParseIP(host)
	return strings.EqualFold(host, "localhost") || ip != nil && ip.IsLoopback()
}

// Named reports whether a request's Host header is a loopback name or an allowed name. This defends against DNS
// rebinding: a web page can resolve its own name to 127.0.0.1 and read the responses, but its requests carry that name.
func Named(r *http.Request, allowed []string) bool {
	name := r.Host
	if host, _, err := net.SplitHostPort(name); err == nil {
		name = host
	}
	return Loopback(r.Host) || slices.ContainsFunc(allowed, func(a string) bool { return strings.EqualFold(a, name) })
}

// Direct reports whether a request has no header that marks it as forwarded by a proxy.
func Direct(r *http.Request) bool {
	for name := range r.Header { // any order: one match is enough
		if name == "Forwarded" || strings.HasPrefix(name, "X-Forwarded-") {
			return false
		}
	}
	return true
}
