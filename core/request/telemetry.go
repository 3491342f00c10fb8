package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// telemetrySpecs are the requests with which clients report their metrics. The runtime serves them, not the core.
var telemetrySpecs = []*Spec{{
	Key:    api.GetTelemetrySubscriptions,
	Shape:  Shape{Fixed(16)},
	Needs:  public,
	Errors: singleError(func(r *kmsg.GetTelemetrySubscriptionsResponse, v Visit) { v(&r.ErrorCode, nil) }),
}, {
	Key:    api.PushTelemetry,
	Shape:  Shape{Fixed(16), Fixed(4), Fixed(1), Fixed(1), Bytes()},
	Needs:  public,
	Errors: singleError(func(r *kmsg.PushTelemetryResponse, v Visit) { v(&r.ErrorCode, nil) }),
}}
