package telemetry

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"odradek/core/config"
)

const (
	maxQueuedBytes = 16 << 20
	forwardTimeout = 10 * time.Second
)

// forwarder sends pushed metrics to an OTLP/HTTP endpoint. It never delays a client. It drops a push if the queue is
// full or the request fails, and the client's next push replaces it, because the values are cumulative.
type forwarder struct {
	endpoint string
	log      *slog.Logger
	dropped  atomic.Int64

	mu      sync.Mutex
	queue   []byte // concatenated messages, which Protobuf reads as one
	pushes  int64  // the number of pushes in queue
	running bool
}

func (f *forwarder) send(metricsData []byte, who *identity) {
	if f.endpoint == "" {
		return
	}
	labelled := withIdentity(metricsData, who)
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.queue)+len(labelled) > maxQueuedBytes {
		f.dropped.Add(1)
		return
	}
	if f.queue, f.pushes = append(f.queue, labelled...), f.pushes+1; !f.running {
		f.running = true
		go f.drain()
	}
}

func (f *forwarder) drain() {
	for {
		f.mu.Lock()
		body, pushes := f.queue, f.pushes
		f.queue, f.pushes, f.running = nil, 0, pushes > 0
		if f.mu.Unlock(); pushes == 0 {
			return
		}
		if err := f.post(body); err != nil {
			f.dropped.Add(pushes)
			f.log.Warn("telemetry-not-forwarded", "reason", err.Error())
		}
	}
}

func (f *forwarder) post(body []byte) error {
	client := http.Client{Timeout: forwardTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := client.Post(f.endpoint, "application/x-protobuf", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, 64<<10) // lets the connection be reused
	if resp.StatusCode/100 != 2 {
		return errors.New("the collector responded with " + resp.Status)
	}
	return nil
}

func appendField(dst []byte, number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(dst, number, protowire.BytesType), content)
}

func attribute(name, value string) []byte {
	return appendField(appendField(nil, attributeKey, []byte(name)), attributeValue,
		appendField(nil, valueString, []byte(value)))
}

// withIdentity adds the client's identity to each resource as attributes, and removes any such attributes that the
// client set itself. It stops once the result is too large to queue.
func withIdentity(metricsData []byte, who *identity) (out []byte) {
	names := append(slices.Clone(config.ClientAttributes), "principal")
	var ours []byte
	for i, value := range append(who.attributes(), who.principal) {
		ours = appendField(ours, resourceAttributes, attribute(names[i], value))
	}
	var d decoder
	d.each(metricsData, func(resourceMetrics []byte) {
		if len(out) > maxQueuedBytes {
			return
		}
		resource := slices.Clone(ours)
		d.each(resourceMetrics, func(attribute []byte) {
			if !slices.Contains(names, string(d.last(attribute, attributeKey).content)) {
				resource = appendField(resource, resourceAttributes, attribute)
			}
		}, resourceMetricsResource, resourceAttributes)
		message := appendField(nil, resourceMetricsResource, resource)
		for f := range d.fields(resourceMetrics) {
			if f.number != resourceMetricsResource {
				message = append(message, f.encoded...)
			}
		}
		out = appendField(out, dataResourceMetrics, message)
	}, dataResourceMetrics)
	return out
}
