package main

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

var (
	passes = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "odradek_operator_passes_total",
		Help: "Passes that the operator has finished, by loop: cluster or resources."}, []string{"loop"})
	apiRequests = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "odradek_operator_api_requests_total",
		Help: "Requests to the Kubernetes API server by HTTP method, except those for the Lease."}, []string{"method"})
)

type countingTransport struct{ http.RoundTripper }

func (t countingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	apiRequests.WithLabelValues(request.Method).Inc()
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
