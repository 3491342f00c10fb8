package main

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"odradek/internal/base/label"
)

var (
	passes = newCounters("odradek_operator_passes_total", "loop",
		"Passes that the operator has finished, by loop: cluster or resources.")
	apiRequests = newCounters("odradek_operator_api_requests_total", "method",
		"Requests to the Kubernetes API server by HTTP method, except those for the Lease.")
)

// counters is a counter metric with one label.
type counters struct {
	desc   *prometheus.Desc
	mutex  sync.Mutex
	counts map[string]float64
}

func newCounters(name, labelName, help string) *counters {
	return &counters{desc: prometheus.NewDesc(name, help, []string{labelName}, nil), counts: map[string]float64{}}
}

func (c *counters) increment(value string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.counts[value]++
}

// Describe implements prometheus.Collector.
func (c *counters) Describe(out chan<- *prometheus.Desc) { out <- c.desc }

// Collect implements prometheus.Collector.
func (c *counters) Collect(out chan<- prometheus.Metric) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for value, count := range c.counts {
		out <- label.Sample(c.desc, prometheus.CounterValue, count, value)
	}
}

type countingTransport struct{ http.RoundTripper }

func (t countingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	apiRequests.increment(request.Method)
	return t.RoundTripper.RoundTrip(request)
}

func countRequests(next http.RoundTripper) http.RoundTripper { return countingTransport{next} }

// serve starts the HTTP listener, unless address is empty. An operator that waits for the Lease is healthy too.
func serve(address string) error {
	if address == "" {
		return nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("invalid --listen: %w", err)
	}
	prometheus.MustRegister(passes, apiRequests)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.Handler())
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	server := &http.Server{Handler: mux, ReadTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second}
	go func() { slog.Error("the HTTP listener has stopped", "error", server.Serve(listener)) }()
	return nil
}
