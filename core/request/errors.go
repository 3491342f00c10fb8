// Package request makes answers that refuse all of a request, as Kafka's getErrorResponse
// does. Kafka's answers have no common place for an error: some have one code, others one for each
// topic, group or partition that was asked for.
package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// Visit is called with the code of a part of an answer, and with its message: nil where Kafka gives
// none.
type Visit func(code *int16, message **string)

// form is what one has to know of an answer to have it say no.
type form struct {
	// name adds to an empty answer each part that the request asks for; nil: the answer has one
	// part.
	name func(kmsg.Request, kmsg.Response)
	// parts visits each part.
	parts func(kmsg.Response, Visit)
	// clear takes back what an answer says of its parts, but for their names.
	clear func(kmsg.Response)
}

// ErrorResponse answers a request with one error for all of it. It is nil for a request that has no such
// answer.
func ErrorResponse(req kmsg.Request, code errcode.Code, message *string) kmsg.Response {
	f, ok := forms[api.Key(req.Key())]
	if !ok {
		return nil
	}
	resp := req.ResponseKind()
	f.clear(resp)
	if f.name != nil {
		f.name(req, resp)
	}
	f.fail(resp, code, message)
	return resp
}

// Fail turns an answer into a refusal: what it says did not come to be. It keeps what the answer is
// about.
func Fail(resp kmsg.Response, code errcode.Code) {
	f, ok := forms[api.Key(resp.Key())]
	if !ok {
		panic("invariant: an answer that cannot be taken back: " + kmsg.NameForKey(resp.Key()))
	}
	f.clear(resp)
	f.fail(resp, code, nil)
}

func (f *form) fail(resp kmsg.Response, code errcode.Code, message *string) {
	f.parts(resp, func(c *int16, m **string) {
		if *c = int16(code); m != nil {
			*m = message
		}
	})
}

// VisitErrors visits each part of an answer that has a code.
func VisitErrors(resp kmsg.Response, visit Visit) {
	f := forms[api.Key(resp.Key())]
	f.parts(resp, visit)
}
