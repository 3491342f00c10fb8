// Package console serves a web UI for a Kafka cluster, with its topics, messages, consumer groups and brokers. It is an
// ordinary Kafka client that acts with the permissions of its user. Pages are rendered on the server and work without
// JavaScript, and a page's URL holds all of its state. Start with New.
package console

import (
	"embed"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/internal/admin/restore"
	"odradek/net/oauth"
)

// Options configures a console.
type Options struct {
	Cluster clientlib.Config // how to connect to the cluster
	// Mechanisms lists the SASL mechanisms with which users sign in. If it is empty, all users share Cluster.Login.
	Mechanisms []string
	// Provider is the identity provider for browser sign-in with OAUTHBEARER. It may be nil.
	Provider *oauth.CodeFlow
	URL      string // the public URL; by default, derived from each request
	ReadOnly bool
	// Bootstrap is the address in the example commands. If it is empty, they use their default.
	Bootstrap string
	// Connection holds the other connection flags of the example commands.
	Connection Connection
	// Backup locates the cluster's object store. Without a URL, the console shows only the newest restore points.
	Backup restore.Source
	// Node is the broker that serves the console, or nil.
	Node *Node
	// Name and Color distinguish the pages of this cluster. They default to cluster.name and cluster.color, and then to
	// values derived from the cluster ID.
	Name, Color string
	// Refuse returns the reason for rejecting a request, or "" to serve it.
	Refuse func(*http.Request) string
	// Registry configures the schema registry. By default, the console uses the URL that the cluster advertises, with
	// the TLS settings of Cluster and the credentials of each user.
	Registry schema.ClientConfig
	// Log receives an audit event for each attempted change. The default is slog.Default().
	Log *slog.Logger
	// Tour is the guided tour of odradek demo. Without it, the console has no route for the tour's page or buttons.
	Tour Tour
}

// These limits are shared by all users of a console.
const (
	maxSearches    = 4
	requestTimeout = 15 * time.Second
	maxFormBytes   = 4 << 20 // in bytes; by default, a record has at most 1 MiB
)

//go:embed static
var static embed.FS

// Console serves the pages.
type Console struct {
	options       Options
	handler       http.Handler
	searches      chan struct{}
	sharedSession *session // nil if each user has a separate session
	logins        logins
	names         identityCache
	inventories   inventoryCache
	closing       sync.Once
}

// New returns a console. It connects to the cluster on the first request.
func New(o Options) (*Console, error) {
	if o.Cluster.ClientID == "" {
		o.Cluster.ClientID = "odradek-console"
	}
	if o.Cluster.Timeout == 0 {
		o.Cluster.Timeout = 10 * time.Second
	}
	c := &Console{options: o, searches: make(chan struct{}, maxSearches),
		logins: logins{sessions: map[string]*session{}, failed: map[string][]time.Time{}}}
	if len(o.Mechanisms) == 0 {
		s, err := newSession(&o.Cluster, o.Registry, "")
		if err != nil {
			return nil, err
		}
		c.sharedSession, s.node = s, o.Node
	}
	mux := http.NewServeMux()
	c.routes(mux)
	c.handler = http.NewCrossOriginProtection().Handler(mux)
	return c, nil
}

// Close ends the connections to the cluster.
func (c *Console) Close() {
	c.closing.Do(func() {
		if c.sharedSession != nil {
			c.sharedSession.close()
		}
		c.logins.closeAll()
	})
}

// pageHandler handles the request for one page.
type pageHandler func(w http.ResponseWriter, r *http.Request, s *session) error

// router is the part of http.ServeMux that routes uses. A test implements it to list the routes.
type router interface {
	HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request))
}

func (c *Console) routes(mux router) {
	for path, p := range map[string]pageHandler{ // any order: the mux picks the most specific pattern
		"/{$}": c.overview, "/topics": c.topics, "/topic": c.topic, "/messages": c.messages, "/record": c.record, "/save": c.save, "/groups": c.groups, "/group": c.group,
		"/reset": c.previewReset, "/cluster": c.cluster, "/transactions": c.transactions, "/find": c.find, "/produce": c.produceForm,
		"/moves": c.moves, "/drain": c.previewDrain, manualRoot: c.manual, "/schemas": c.subjects, "/schema": c.schema,
		"/redrive": c.redrive, "/clients": c.clients, "/backup": c.backup, "/schema/edit": c.editSchema,
		"/mirrors": c.mirrors, "/live": c.live,
		"/users": c.users, "/user": c.user, "/acls": c.acls, "/access": c.access,
		"/quotas": c.quotas, "/quota": c.quota,
	} {
		mux.HandleFunc("GET "+path, c.serve(p))
	}
	for _, route := range c.changeRoutes() {
		mux.HandleFunc("POST "+route.path, c.serve(c.guardChange(route)))
	}
	if c.options.Tour != nil {
		mux.HandleFunc("GET "+TourPath, c.serve(c.tour))
		mux.HandleFunc("POST "+TourPath, c.serve(c.pressTourButton))
	}
	mux.HandleFunc("GET /login", c.loginForm)
	mux.HandleFunc("POST /login", c.login)
	if c.options.Provider != nil {
		mux.HandleFunc("GET /login/provider", c.toProvider)
		mux.HandleFunc("GET "+callbackPath, c.fromProvider)
	}
	mux.HandleFunc("POST /logout", c.logout)
	mux.HandleFunc("GET /console.css", serveStaticFile("console.css", "text/css; charset=utf-8"))
	mux.HandleFunc("GET /live.css", serveStaticFile("live.css", "text/css; charset=utf-8"))
	mux.HandleFunc("GET /icon.svg", icon)
	mux.HandleFunc("GET /console.js", serveStaticFile("console.js", "text/javascript; charset=utf-8"))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		c.fail(w, r, nil, &httpError{http.StatusNotFound, "page not found"})
	})
}

func serveStaticFile(name, kind string) http.HandlerFunc {
	content, err := static.ReadFile("static/" + name)
	if err != nil {
		panic(err) // the file is embedded
	}
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", kind)
		w.Header().Set("Cache-Control", "no-cache")
		_, _ = w.Write(content)
	}
}

// policy is the Content-Security-Policy. It allows only our own files and forbids framing, so that user text could not
// run even if it were not escaped.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// ServeHTTP serves a page.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	if c.options.Refuse != nil {
		if why := c.options.Refuse(r); why != "" {
			http.Error(w, why, http.StatusForbidden)
			return
		}
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	c.handler.ServeHTTP(w, r)
}

// httpError is an error with its HTTP status.
type httpError struct {
	status int
	text   string
}

func (p *httpError) Error() string { return p.text }

func badRequest(format string, args ...any) error {
	return &httpError{http.StatusBadRequest, fmt.Sprintf(format, args...)}
}
