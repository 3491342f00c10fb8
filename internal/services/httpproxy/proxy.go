// Package httpproxy serves the stateless part of Confluent's REST Proxy API: producing records,
// listing topics and reading from an offset. It runs inside a broker and acts as the caller's Kafka user.
//
// See design record 62.
package httpproxy

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"odradek/core/config"
	"odradek/net/codec"
	"odradek/net/tcp/fair"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

const (
	// maxRequests limits the number of concurrent produce requests. The same limit applies separately to reads, because
	// a read can wait for records. One principal gets at most half of each kind of slot.
	maxRequests     = 256
	queueTimeout    = 10 * time.Second
	deliveryTimeout = 30 * time.Second
	// requestTimeout is longer than the sum of the other timeouts. Those must expire first, because their errors name
	// the cause.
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

	metrics *metrics
	config  atomic.Pointer[config.Node] // includes the dynamic properties from a recent metadata image

	produces, reads, largeBodies, decoders, parsers *fair.Slots
}

// call holds the state of one HTTP request.
type call struct {
	*Proxy
	w       http.ResponseWriter
	r       *http.Request
	ctx     context.Context
	caller  *httpapi.Caller
	topic   string
	session *session                // set by withSession
	code    int                     // the status code of the response, for the metrics
	held    []*fair.Slots           // the slots to release after the response
	digests map[string]schemaDigest // the digests of the schemas that the registry returned, by path
}

// New returns the proxy of a running broker. registry is the handler of its schema registry, or nil.
func New(node *runtime.Node, registry http.Handler) *Proxy {
	p := &Proxy{node: node, schemas: newSchemas(registry), produces: fair.NewSlots(maxRequests),
		reads: fair.NewSlots(maxRequests), largeBodies: fair.NewSlots(maxLargeBodies),
		decoders: fair.NewSlots(maxDecoders), parsers: fair.NewSlots(maxParsers)}
	p.metrics = newMetrics(p)
	p.config.Store(node.Config())
	p.route("ListTopics", http.MethodGet, "/topics", (*call).listTopics)
	p.route("Produce", http.MethodPost, "/topics/{topic}", (*call).produceV2)
	p.route("Produce", http.MethodPost, "/topics/{topic}/partitions/{partition}", (*call).produceV2)
	p.route("Read", http.MethodGet, "/topics/{topic}/partitions/{partition}/records", (*call).read)
	p.route("ProduceV3", http.MethodPost, "/v3/clusters/{cluster}/topics/{topic}/records", (*call).produceV3)
	p.mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		p.metrics.observe("Unknown", http.StatusNotFound, 0)
		writeError(w, errorf(http.StatusNotFound, "No such route. This API produces with POST /topics/TOPIC and reads "+
			"with GET /topics/TOPIC/partitions/N/records; it has no consumer instances or administration."))
	})
	return p
}

// ServeHTTP handles a request.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.mux.ServeHTTP(w, r) }

// Close closes the idle connections to brokers immediately. Connections in use are closed when their requests end.
func (p *Proxy) Close() { p.sessions.close() }

func (p *Proxy) route(name, method, path string, handle func(*call) error) {
	p.mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		c := &call{Proxy: p, w: w, r: r, ctx: r.Context(), caller: httpapi.CallerOf(r.Context()),
			topic: r.PathValue("topic"), digests: map[string]schemaDigest{}}
		defer func() {
			for _, s := range c.held {
				s.Release(c.caller.Principal.Name)
			}
		}()
		var err error
		started := time.Now()
		switch {
		case c.caller == nil:
			err = errorf(codeUnauthenticated, "The request was not authenticated.")
		case r.Method != method:
			w.Header().Set("Allow", method)
			err = errorf(http.StatusMethodNotAllowed, "This route supports only %s.", method)
		default:
			err = handle(c)
		}
		if err != nil {
			c.code = classify(err).code
			writeError(w, err)
		}
		p.metrics.observe(name, cmp.Or(c.code, http.StatusOK), time.Since(started))
	})
}

// withSession runs the part of a request that needs the cluster. Its time limit starts here, so
// that uploading a body over a slow link does not count. Neither does the time in which a quota delays the session.
func (c *call) withSession(limit *fair.Slots, run func() error) (err error) {
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithTimeout(c.ctx, requestTimeout)
	defer cancel()
	if err := c.hold(limit); err != nil {
		return err
	}
	if c.session, err = c.sessions.get(c.ctx, c.node, c.caller, c.batchSize()); err != nil {
		return err
	}
	reusable := false // after a timeout, the connection may still be busy with this request
	defer func() { c.sessions.put(c.session, reusable) }()
	c.ctx, cancel = c.session.client.WithTimeout(c.r.Context(), requestTimeout)
	defer cancel()
	err = run()
	reusable = c.ctx.Err() == nil && (err == nil || classify(err).status() < http.StatusInternalServerError)
	return err
}

// hold acquires a slot until the response has been written.
func (c *call) hold(s *fair.Slots) error {
	err := c.acquire(s)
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

// acquire waits for a slot, within the limit for the caller's principal.
func (c *call) acquire(s *fair.Slots) error {
	ctx, cancel := context.WithTimeout(c.ctx, queueTimeout)
	defer cancel()
	if s.Acquire(ctx, c.caller.Principal.Name) != nil {
		return errorf(codeBusy, "Too many requests are in progress on this node; retry later.")
	}
	return nil
}
