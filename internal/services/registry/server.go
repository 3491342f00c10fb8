package registry

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"time"

	"odradek/core/base/fault"
	"odradek/internal/services/registry/state"
	"odradek/net/tcp/fair"
	"odradek/node/httpapi"
)

const (
	contentType = "application/vnd.schemaregistry.v1+json"

	codeUnauthenticated = 40101
	codeRateLimit       = 42901
	codeLoading         = 50301

	maxBodyBytes   = 4 << 20
	smallBodyBytes = 64 << 10
	maxLargeBodies = 16 // the number of large request bodies in memory at the same time
)

// Server serves the REST API. It must run behind httpapi.Endpoint.Guard, which authenticates the callers.
type Server struct {
	store       *Store
	writeLimit  *rateLimit
	readLimit   *rateLimit
	largeBodies *fair.Slots
	metrics     *metrics
}

// NewServer returns the server for a store. If the schemas topic exists, the store starts loading it.
func NewServer(store *Store) *Server {
	if _, exists := store.node.Image().Topic(store.cfg.Topic); exists {
		store.requestRound()
	}
	writes := float64(store.cfg.MaxWritesPerSecond)
	return &Server{store: store, writeLimit: newRateLimit(writes), readLimit: newRateLimit(max(5000, 50*writes)),
		largeBodies: fair.NewSlots(maxLargeBodies), metrics: newMetrics(store)}
}

// ServeHTTP handles a request of the REST API.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	started := time.Now()
	w.Header().Set("Content-Type", contentType)
	c := &call{store: s.store, language: clientLanguage(r)}
	var err *state.Error
	if bug := fault.Catch(func() { err = s.handle(w, r, c) }); bug != nil {
		s.store.log.Error("schema-request-failed", "reason", bug.Reason, "where", bug.Where)
		err = state.Errorf(http.StatusInternalServerError, "Internal error; the broker's log has the details.")
	}
	code := http.StatusOK
	if err != nil {
		if code = err.Code; code == codeRateLimit || code == codeLoading {
			w.Header().Set("Retry-After", "1")
		}
		httpapi.WriteError(w, code, err.Message)
	}
	s.metrics.observe(c.route, code, time.Since(started))
}

func (s *Server) handle(w http.ResponseWriter, r *http.Request, c *call) *state.Error {
	caller := httpapi.CallerOf(r.Context())
	if caller == nil {
		return state.Errorf(codeUnauthenticated, "The request was not authenticated.")
	}
	if err := c.parseURL(r.Method, r.URL); err != nil {
		return err
	}
	limit := s.writeLimit
	if c.route.method == http.MethodGet {
		limit = s.readLimit
	}
	if !limit.allow(caller.Principal.Name, time.Now()) {
		return state.Errorf(codeRateLimit, "%s exceeded the limit of %.0f such requests per second; retry later, or "+
			"raise schema.registry.max.writes.per.second.", caller.Principal, limit.perSecond)
	}
	if c.route.body != nil {
		body, release, err := s.readBody(w, r, caller.Principal.Name)
		defer release()
		if err == nil {
			err = c.route.body(body, &c.request)
		}
		if err != nil {
			return err
		}
		c.translateRequest()
	}
	if c.route.kind != 0 {
		access := &topicAccess{caller: caller}
		c.request.Access = access
		var appended bool
		c.response, appended = s.store.execute(r.Context(), caller.Principal.Name, c.request)
		if access.audit(c, appended); c.response.Err != nil {
			return c.response.Err
		}
	}
	return writeResult(w, c.route.render(c))
}

// readBody reads a request's body. Call release when the request is finished, also after an error.
func (s *Server) readBody(w http.ResponseWriter, r *http.Request, principal string) (
	body []byte, release func(), _ *state.Error) {
	release = func() {}
	limit := max(maxBodyBytes, 4*int64(s.store.cfg.MaxSchemaBytes))
	tooLarge := state.Errorf(http.StatusRequestEntityTooLarge, "The request body exceeds the limit of %d bytes.", limit)
	if r.ContentLength > limit {
		return nil, release, tooLarge
	}
	var buffer bytes.Buffer
	source := http.MaxBytesReader(w, r.Body, limit)
	n, err := buffer.ReadFrom(io.LimitReader(source, smallBodyBytes))
	if err == nil && n == smallBodyBytes {
		ctx, cancel := s.store.withWriteTimeout(r.Context())
		defer cancel()
		if s.largeBodies.Acquire(ctx, principal) != nil {
			return nil, release, state.Errorf(codeRateLimit, "Too many large requests are in progress; retry later.")
		}
		release = func() { s.largeBodies.Release(principal) }
		_, err = buffer.ReadFrom(source)
	}
	if _, exceeded := errors.AsType[*http.MaxBytesError](err); exceeded {
		return nil, release, tooLarge
	} else if err != nil {
		return nil, release, state.Errorf(http.StatusBadRequest, "Cannot read the request body: %v.", err)
	}
	return buffer.Bytes(), release, nil
}
