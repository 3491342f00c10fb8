package httpapi

import (
	"bytes"
	"io"
	"net/http"
)

// LocalClient returns a client that passes requests to a handler without a connection, as if from a loopback address.
func LocalClient(handler http.Handler) *http.Client {
	return &http.Client{Transport: localTransport{handler}}
}

type localTransport struct{ handler http.Handler }

func (t localTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
	local := *r
	local.RemoteAddr = "127.0.0.1:0"
	t.handler.ServeHTTP(w, &local)
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(w), Request: r}, nil
}

type bufferedResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *bufferedResponse) Header() http.Header { return w.header }

func (w *bufferedResponse) WriteHeader(status int) { w.status = status }
