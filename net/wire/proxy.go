package wire

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/request"
)

// This file provides helpers for proxies, which decode every request with kmsg.

// DecodeRequest decodes a request frame for a broker listener, without its size field. The result may alias the frame.
func DecodeRequest(frame []byte) (correlation int32, clientID string, req kmsg.Request, err error) {
	c := cursor{b: frame}
	key, version, correlation := api.Key(c.i16()), c.i16(), c.i32()
	served, ok := api.Lookup(key)
	if !ok {
		served, ok = api.Find(slices.Concat(api.TierServed, api.MirrorServed, api.IcebergServed), key)
	}
	if c.err != nil || !ok || version < max(served.Min, served.Refused) || version > served.Max {
		return 0, "", nil, NotServedError(fmt.Sprintf("API %v version %d is not supported", key, version))
	}
	c = cursor{b: frame}
	clientID = string(readHeader(&c, flexible(key, version)))
	if c.err != nil {
		return 0, "", nil, c.err
	}
	spec := request.Lookup(key)
	if !spec.OwnDecoder {
		req, err = decodeBody(key, version, c.b)
		return correlation, clientID, req, err
	}
	body := c.b
	if walk(&c, spec.Shape, version); c.err != nil {
		return 0, "", nil, c.err
	}
	req = kmsg.RequestForKey(int16(key))
	req.SetVersion(version)
	return correlation, clientID, req, req.ReadFrom(body)
}

// AppendResponse appends a complete response frame, including its size, in the version that is set in resp.
func AppendResponse(dst []byte, correlation int32, resp kmsg.Response) []byte {
	at := len(dst)
	dst = appendResponseHeader(dst, correlation, responseTags(api.Key(resp.Key()), resp.IsFlexible()))
	return sealSize(resp.AppendTo(dst), at, 0)
}
