package wire

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// What is here is for who stands between a client and a node, and reads every request with kmsg.

// hotShapes are those of the requests that a node decodes without kmsg.
var hotShapes = map[api.Key][]field{
	api.Produce: {text().orNull(0), fix(2), fix(4), arr(text().until(12), fix(16).since(13), arr(fix(4), octets()))},
	api.Fetch: {fix(4).until(14), fix(13), fix(8).since(7),
		arr(text().until(12), fix(16).since(13),
			arr(fix(4), fix(4).since(9), fix(8), fix(4).since(12), fix(8).since(5), fix(4))),
		arr(text().until(12), fix(16).since(13), list(fix(4))).since(7), text().since(11)},
}

// DecodeRequest reads a frame, without its size field, that a broker's listener serves. The request
// may alias it.
func DecodeRequest(frame []byte) (correlation int32, clientID string, req kmsg.Request, err error) {
	c := cursor{b: frame}
	key, version, correlation := api.Key(c.i16()), c.i16(), c.i32()
	served, ok := api.Lookup(key)
	if c.err != nil || !ok || version < max(served.Min, served.Refused) || version > served.Max {
		return 0, "", nil, NotServedError(fmt.Sprintf("%v version %d is not served", key, version))
	}
	c = cursor{b: frame}
	clientID = string(readHeader(&c, flexible(key, version)))
	if c.err != nil {
		return 0, "", nil, c.err
	}
	fields, hot := hotShapes[key]
	if !hot {
		req, err = decodeBody(key, version, c.b)
		return correlation, clientID, req, err
	}
	body := c.b
	if walk(&c, fields, version); c.err != nil {
		return 0, "", nil, c.err
	}
	req = kmsg.RequestForKey(int16(key))
	req.SetVersion(version)
	return correlation, clientID, req, req.ReadFrom(body)
}

// AppendResponse appends a whole response frame, size included, of the version set in resp.
func AppendResponse(dst []byte, correlation int32, resp kmsg.Response) []byte {
	at := len(dst)
	dst = appendResponseHeader(dst, correlation, responseTags(api.Key(resp.Key()), resp.IsFlexible()))
	return sealSize(resp.AppendTo(dst), at, 0)
}
