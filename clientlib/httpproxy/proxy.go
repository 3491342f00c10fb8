// Package httpproxy serves the stateless part of Confluent's REST Proxy API: producing records,
// listing topics and reading from an offset. It runs inside a broker and acts as the caller's Kafka user.
package httpproxy

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"odradek/net/codec"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

const (
	// maxRequests bounds the produce requests in progress, and separately the reads, which can wait.
	maxRequests     = 128
	queueTimeout    = 10 * time.Second
	deliveryTimeout = 30 * time.Second
	// requestTimeout is longer than the other timeouts together, because their errors name the cause.
	requestTimeout = time.Minute
	writeTimeout   = 2 * time.Minute

	v2ContentType = "application/vnd.kafka.v2+json"
)

// Proxy is the HTTP handler. It must run behind httpapi.Endpoint.Guard, which authenticates the callers.
type Proxy struct {
	node     *runtime.Node
	schemas  *schemas // nil if the node serves no registry
	sessions sessionPool
	codec    codec.Codec
	mux      http.ServeMux

	produces, reads, largeBodies, decoders semaphore
}

// call is one request.
type call struct {
	*Proxy
	w        http.ResponseWriter
	r        *http.Request
	ctx      context.Context
	caller   *httpapi.Caller
	topic    string
	session  *session        // set by withSession
	held     []semaphore     // released after the response
	readable map[string]bool // the registry paths that the caller may read
}

// New returns the proxy of a running broker. registry is the handler of its schema registry, or nil.
func New(node *runtime.Node, registry http.Handler) *Proxy {
	p := &Proxy{node: node, schemas: newSchemas(registry), produces: make(semaphore, maxRequests),
		reads: make(semaphore, maxRequests), largeBodies: make(semaphore, maxLargeBodies),
		decoders: make(semaphore, maxDecoders)}
	p.route(http.MethodGet, "/topics", (*call).listTopics)
	p.route(http.MethodPost, "/topics/{topic}", (*call).produceV2)
	p.route(http.MethodPost, "/topics/{topic}/partitions/{partition}", (*call).produceV2)
	p.route(http.MethodGet, "/topics/{topic}/partitions/{partition}/records", (*call).read)
	p.route(http.MethodPost, "/v3/clusters/{cluster}/topics/{topic}/records", (*call).produceV3)
	p.mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		writeError(w, errorf(http.StatusNotFound, "No such route. This API produces with POST /topics/TOPIC and reads "+
			"with GET /topics/TOPIC/partitions/N/records; it has no consumer instances or administration."))
	})
	return p
}

// ServeHTTP handles a request.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.mux.ServeHTTP(w, r) }

// Close closes the idle connections to brokers, and the others when their requests end.
func (p *Proxy) Close() { p.sessions.close() }

func (p *Proxy) route(method, path string, handle func(*call) error) {
	p.mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		c := &call{Proxy: p, w: w, r: r, ctx: r.Context(), caller: httpapi.CallerOf(r.Context()),
			topic: r.PathValue("topic"), readable: map[string]bool{}}
		defer func() {
			for _, s := range c.held {
				s.release()
			}
		}()
		switch {
		case c.caller == nil:
			writeError(w, errorf(codeUnauthenticated, "The request was not authenticated."))
		case r.Method != method:
			w.Header().Set("Allow", method)
			writeError(w, errorf(http.StatusMethodNotAllowed, "This route supports only %s.", method))
		default:
			if err := handle(c); err != nil {
				writeError(w, err)
			}
		}
	})
}

// withSession runs the part of a request that needs the cluster. Its time limit starts here, so
// that uploading a body over a slow link does not count.
func (c *call) withSession(limit semaphore, run func() error) (err error) {
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithTimeout(c.ctx, requestTimeout)
	defer cancel()
	if err := c.hold(limit); err != nil {
		return err
	}
	if c.session, err = c.sessions.get(c.ctx, c.node, c.caller); err != nil {
		return err
	}
	reusable := false // after a timeout, the connection may still be busy with this request
	defer func() { c.sessions.put(c.session, reusable) }()
	err = run()
	reusable = c.ctx.Err() == nil && (err == nil || classify(err).status() < http.StatusInternalServerError)
	return err
}

// hold acquires a semaphore until the response has been written.
func (c *call) hold(s semaphore) error {
	err := s.acquire(c.ctx)
	if err == nil {
		c.held = append(c.held, s)
	}
	return err
}

// pathPartition returns the partition in the URL, or nil if the route has none.
func (c *call) pathPartition() (*int32, error) {
	text := c.r.PathValue("partition")
	if text == "" {
		return nil, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return nil, errorf(codePartitionNotFound, "Partition %.20q not found; use a number from 0.", text)
	}
	return new(int32(n)), nil
}

func (c *call) respond(status int, contentType string, body any) {
	_ = http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(writeTimeout))
	c.w.Header().Set("Content-Type", contentType)
	c.w.WriteHeader(status)
	encoder := json.NewEncoder(c.w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(body) // fails only if the client is gone
}

type semaphore chan struct{}

func (s semaphore) acquire(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return errorf(codeBusy, "Too many requests are in progress on this node; retry later.")
	}
}

func (s semaphore) release() { <-s }
