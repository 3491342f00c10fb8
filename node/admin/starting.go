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
	"odradek/node/weborigin"
)

// start is what is known of a node that does not serve yet.
type start struct {
	id    record.NodeID
	since time.Time
}

// Starting says which node starts: people who open the console meanwhile are told what it waits for.
func (s *Server) Starting(id record.NodeID) {
	if s != nil {
		s.start.Store(&start{id: id, since: time.Now()})
	}
}

// waiting is what a node that starts waits for.
func (s *Server) waiting() string {
	if ask := s.waits.Load(); ask != nil {
		return (*ask)()
	}
	return "the node is starting: recovering its logs, or waiting for a majority of the controllers"
}

// startPage is what people see of a node that starts.
type startPage struct {
	Node  string // its number; nothing: not told
	Since time.Time
	Waits string
}

const startStyle = `:root{color-scheme:light dark}body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:44rem;padding:0 1.2rem;overflow-wrap:anywhere}h1{font-size:1.4rem}`

// startScript renews the page where it has changed, so that nobody who has it read aloud begins anew every other second.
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

// startPolicy lets the page load nothing but itself, and have its own style and script alone.
var startPolicy = "default-src 'none'; style-src " + hashOf(startStyle) + "; script-src " + hashOf(startScript) +
	"; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// upper begins a sentence.
func upper(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// serveStart answers people. Who is at another machine, where clients log in, is not told which nodes there are; nor is a page elsewhere whose name points here.
func (s *Server) serveStart(w http.ResponseWriter, r *http.Request) {
	page := &startPage{Waits: "The node is recovering its logs, or waiting for a majority of the controllers"}
	near := weborigin.Loopback(r.RemoteAddr)
	if known := s.start.Load(); known != nil && (near && weborigin.Direct(r) && weborigin.Named(r, nil) || !near && s.strangers.Load() == nil) {
		page.Node, page.Since, page.Waits = strconv.Itoa(int(known.id)), known.since, upper(s.waiting())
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
