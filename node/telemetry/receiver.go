// Package telemetry receives the metrics that clients push (KIP-714). It keeps the latest values for Prometheus and the
// console, and can forward pushes to an OpenTelemetry collector. It starts no goroutine until it forwards.
//
// See design record 67.
package telemetry

import (
	"container/list"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/net/codec"
	"odradek/net/wire"
)

// Receiver is the telemetry state of one broker. Its methods are safe for concurrent use.
type Receiver struct {
	config    config.Telemetry
	forwarder forwarder

	decoding sync.Mutex // limits telemetry to one core, and to one decompressed push at a time
	codec    codec.Codec

	mu            sync.Mutex
	subscriptions subscriptions
	clients       map[record.UUID]*client
	recent        list.List // of *client, with the least recently seen first
	series        int       // the number of series of all clients
	swept         time.Time

	accepted, rejected, droppedSeries, evicted atomic.Int64
}

// New returns a receiver.
func New(cfg config.Telemetry, log *slog.Logger) *Receiver {
	return &Receiver{config: cfg, clients: map[record.UUID]*client{},
		forwarder: forwarder{endpoint: cfg.Endpoint, log: log}}
}

// Serve implements wire.Local for the telemetry requests, with the subscriptions of a metadata image.
func (r *Receiver) Serve(img *image.Image, req *contract.Request, from wire.Client) (kmsg.Response, request.After) {
	if !r.config.Enabled {
		return nil, nil
	}
	switch body := req.Body.(type) {
	case *kmsg.GetTelemetrySubscriptionsRequest:
		return r.subscribe(img, identify(body.ClientInstanceID, req, from)), nil
	case *kmsg.PushTelemetryRequest:
		code := r.push(img, identify(body.ClientInstanceID, req, from), body)
		if code == errcode.None {
			r.accepted.Add(1)
		} else {
			r.rejected.Add(1)
		}
		return &kmsg.PushTelemetryResponse{ErrorCode: int16(code)}, nil
	case *kmsg.ListConfigResourcesRequest:
		if _, wanted := api.Tagged(&body.UnknownTags, summariesTag); wanted {
			return nil, r.addSummaries
		}
	}
	return nil, nil
}

func (r *Receiver) subscribe(img *image.Image, who identity) *kmsg.GetTelemetrySubscriptionsResponse {
	if who.instance.IsZero() {
		rand.Read(who.instance[:])
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.clientOf(img, who)
	if c == nil {
		return &kmsg.GetTelemetrySubscriptionsResponse{ErrorCode: int16(errcode.InvalidRequest)}
	}
	if c.lastSeen.Before(c.nextAllowed) && !c.mustResubscribe {
		return &kmsg.GetTelemetrySubscriptionsResponse{ErrorCode: int16(errcode.ThrottlingQuotaExceeded)}
	}
	c.nextAllowed, c.mustResubscribe, c.mayPushEarly = c.lastSeen.Add(c.interval), false, true
	// Values are cumulative, so that totals stay correct when a client moves to another broker.
	return &kmsg.GetTelemetrySubscriptionsResponse{ClientInstanceID: who.instance, SubscriptionID: c.subscriptionID,
		RequestedMetrics: c.metrics, PushIntervalMillis: int32(c.interval.Milliseconds()),
		TelemetryMaxBytes: r.config.MaxBytes, AcceptedCompressionTypes: []int8{int8(record.CodecZstd),
			int8(record.CodecLZ4), int8(record.CodecGzip), int8(record.CodecSnappy)}}
}

func (r *Receiver) push(img *image.Image, who identity, req *kmsg.PushTelemetryRequest) errcode.Code {
	c, code := r.admit(img, who, req)
	if code != errcode.None || len(req.Metrics) == 0 || len(c.metrics) == 0 {
		return code
	}
	r.decoding.Lock()
	defer r.decoding.Unlock()
	data, err := req.Metrics, error(nil)
	if id := record.CodecID(req.CompressionType); id != record.CodecNone {
		data, err = r.codec.Decompress(nil, data, id, int(r.config.MaxBytes))
	}
	// Do not return INVALID_RECORD, after which a Java client never pushes again.
	if errors.Is(err, record.ErrTooLarge) {
		return errcode.TelemetryTooLarge
	}
	decoded := decode(data)
	if err != nil || decoded.malformed {
		return errcode.InvalidRecord
	}
	r.droppedSeries.Add(int64(decoded.dropped + r.store(who.instance, decoded.series)))
	r.forwarder.send(data, &who)
	return errcode.None
}

// admit runs the checks that do not need to decode the metrics, in the same order as Kafka.
func (r *Receiver) admit(img *image.Image, who identity, req *kmsg.PushTelemetryRequest) (assignment, errcode.Code) {
	if who.instance.IsZero() {
		return assignment{}, errcode.InvalidRequest
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.clientOf(img, who)
	if c == nil || c.terminated {
		return assignment{}, errcode.InvalidRequest
	}
	if c.lastSeen.Before(c.nextAllowed) && !c.mayPushEarly && !req.Terminating {
		return assignment{}, errcode.ThrottlingQuotaExceeded
	}
	code := errcode.None
	switch c.nextAllowed, c.mayPushEarly = c.lastSeen.Add(c.interval), false; {
	case req.SubscriptionID != c.subscriptionID:
		code, c.mustResubscribe = errcode.UnknownSubscriptionID, true
	case req.CompressionType < 0 || req.CompressionType > int8(record.CodecZstd):
		code, c.mustResubscribe = errcode.UnsupportedCompressionType, true
	case len(req.Metrics) > int(r.config.MaxBytes):
		code = errcode.TelemetryTooLarge
	}
	c.terminated = req.Terminating && code == errcode.None
	return c.assignment, code
}
