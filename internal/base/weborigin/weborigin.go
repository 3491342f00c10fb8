// Package weborigin decides which requests an HTTP listener may serve without credentials. It keeps out the web pages
// of other sites, and recognizes the process's own user (design record 150). Start reading at Gate.
package weborigin

import (
	"net"
	"net/http"
	"strings"
)

// Loopback reports whether a host, with or without a port, refers to this machine without a DNS lookup.
func Loopback(host string) bool {
	host = hostOf(host)
	ip := net.ParseIP(host)
	return strings.EqualFold(host, "localhost") || ip != nil && ip.IsLoopback()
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

// Confidential reports whether a request has reached the listener without crossing a network unencrypted.
func Confidential(r *http.Request) bool { return r.TLS != nil || Loopback(r.RemoteAddr) }
