package admin

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"html/template"
	"net/http"
	"strconv"
	"strings"
	"time"

	"odradek/core/record"
	"odradek/internal/base/weborigin"
)

// startupInfo identifies a node that is not ready yet, and records when it started.
type startupInfo struct {
	id    record.NodeID
	since time.Time
}

// Starting records which node is starting, so that the console's address can show what the node is waiting for.
func (s *Server) Starting(id record.NodeID) {
	if s != nil {
		s.start.Store(&startupInfo{id: id, since: time.Now()})
	}
}

// startupStatus returns what the starting node is waiting for.
func (s *Server) startupStatus() string {
	if waitsFor := s.waits.Load(); waitsFor != nil {
		return (*waitsFor)()
	}
	return "the node is starting: recovering its logs, or waiting for a majority of the controllers"
}

// startPage is the data of the page that browsers get while the node starts.
type startPage struct {
	Node  string // the node ID, or empty if it must not be shown
	Since time.Time
	Waits string
}

const startStyle = `:root{color-scheme:light dark}body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:44rem;padding:0 1.2rem;overflow-wrap:anywhere}h1{font-size:1.4rem}`

// startScript updates the page only where it has changed, so that a screen reader does not start over every two
// seconds.
const startScript = `setInterval(async () => {
  const main = document.querySelector("main");
  try {
    const answer = await fetch(location.href, { headers: { Accept: "text/html" } });
    if (answer.status !== 503) return location.reload();
    const next = new DOMParser().parseFromString(await answer.text(), "text/html").querySelector("main");
    if (next.textContent !== main.textContent) main.replaceWith(next);
  } catch {
    main.textContent = "The node has stopped responding. See its log for the reason.";
  }
}, 2000);`

var startTemplate = template.Must(template.New("start").Parse(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<noscript><meta http-equiv="refresh" content="2"></noscript>
<title>(!) {{with .Node}}Node {{.}}{{else}}The node{{end}} is starting – Odradek</title>
<style>` + startStyle + `</style>
</head>
<body>
<main>
<h1>{{with .Node}}Node {{.}}{{else}}The node{{end}} is starting</h1>
<p>{{.Waits}}.</p>
<p>You can start the controllers in any order. If they are already running, check their logs and any firewall
between the nodes.</p>
<p><small>{{if not .Since.IsZero}}Since {{.Since.UTC.Format "15:04:05"}} UTC. {{end}}
This page refreshes automatically and opens the console when the node is ready.</small></p>
</main>
<script>` + startScript + `</script>
</body>
</html>
`))

// startPolicy is a Content-Security-Policy that allows only the page's own style and script, and requests to the same
// origin.
var startPolicy = "default-src 'none'; style-src " + hashOf(startStyle) + "; script-src " + hashOf(startScript) +
	"; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// capitalize converts the first letter to upper case.
func capitalize(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// serveStart serves the start page to browsers. It hides the node IDs from other users if the listener requires
// authentication.
func (s *Server) serveStart(w http.ResponseWriter, r *http.Request) {
	page := &startPage{Waits: "The node is recovering its logs, or waiting for a majority of the controllers"}
	open := !weborigin.Loopback(r.RemoteAddr) && s.strangers.Load() == nil
	if known := s.start.Load(); known != nil && (open || s.trusts(r)) {
		page.Node, page.Since, page.Waits = strconv.Itoa(int(known.id)), known.since, capitalize(s.startupStatus())
	}
	var out bytes.Buffer
	if err := startTemplate.Execute(&out, page); err != nil {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", startPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	h.Set("Retry-After", "2")
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = out.WriteTo(w)
}
