package storetest

import (
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"odradek/internal/base/freeport"
)

// Fault is what a Proxy does to requests.
type Fault int32

// The faults of a Proxy.
const (
	Healthy Fault = iota
	Stopped       // connections are refused, and open ones are closed
	Slow          // each request is delayed by SlowDelay
	Hanging       // no request gets a response
	Failing       // of eight requests, about one gets status 503, and one takes effect but loses its response
)

// SlowDelay is the latency that the fault Slow adds.
const SlowDelay = 700 * time.Millisecond

// String returns the fault's name.
func (f Fault) String() string {
	return [...]string{"healthy", "stopped", "slow", "hanging", "failing"}[f]
}

// Proxy forwards requests from a loopback port to an object store, and injects faults.
type Proxy struct {
	Endpoint string // an HTTP URL

	address string
	forward *httputil.ReverseProxy
	fault   atomic.Int32

	mu       sync.Mutex
	listener net.Listener
	server   *http.Server // nil while stopped
}

// StartProxy starts a healthy proxy for the server at an HTTP URL.
func StartProxy(endpoint string) (*Proxy, error) {
	target, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	addresses, err := freeport.Addresses(1)
	if err != nil {
		return nil, err
	}
	p := &Proxy{Endpoint: "http://" + addresses[0], address: addresses[0]}
	p.forward = &httputil.ReverseProxy{
		// The Host header stays, because it is signed.
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = target.Scheme, target.Host },
		Transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 32},
		ErrorLog:  log.New(io.Discard, "", 0),
	}
	return p, p.Set(Healthy)
}

// Set changes the fault for requests that arrive from now on. Set Stopped to end the proxy.
func (p *Proxy) Set(fault Fault) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fault.Store(int32(fault))
	if server := p.server; fault == Stopped && server != nil {
		p.server = nil
		_ = p.listener.Close() // the server closes it only if Serve has begun
		_ = server.Close()     // it can fail only to close the listener again
	}
	if fault != Stopped && p.server == nil {
		listener, err := net.Listen("tcp", p.address)
		if err != nil {
			return err
		}
		p.listener = listener
		p.server = &http.Server{Handler: http.HandlerFunc(p.serve), ErrorLog: p.forward.ErrorLog}
		go p.server.Serve(listener)
	}
	return nil
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request) {
	switch fault, n := Fault(p.fault.Load()), rand.IntN(8); {
	case fault == Hanging:
		_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after the body
		<-r.Context().Done()
		return
	case fault == Slow:
		time.Sleep(SlowDelay)
	case fault == Failing && n == 0:
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, "<Error><Code>SlowDown</Code><Message>Reduce your request rate.</Message></Error>")
		return
	case fault == Failing && n == 1:
		p.forward.ServeHTTP(discardedResponse{}, r)
		panic(http.ErrAbortHandler)
	}
	p.forward.ServeHTTP(w, r)
}

type discardedResponse struct{}

func (discardedResponse) Header() http.Header         { return http.Header{} }
func (discardedResponse) Write(p []byte) (int, error) { return len(p), nil }
func (discardedResponse) WriteHeader(int)             {}
