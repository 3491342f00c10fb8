package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// Visit receives an error code of a response and its message field, which is nil if Kafka sets
// none.
type Visit func(code *int16, message **string)

// ErrorForm describes how a response reports an error, like Kafka's getErrorResponse. Some
// responses have one code, others one for each requested topic, group or partition.
type ErrorForm struct {
	// name adds an entry for each requested item to an empty response. It is nil if the response has a single error
	// code.
	name func(kmsg.Request, kmsg.Response)
	// parts visits the error code of each part.
	parts func(kmsg.Response, Visit)
	// clear removes the results from a response and keeps the names of its parts.
	clear func(kmsg.Response)
}

// responsePointer is a type constraint for a pointer to one of kmsg's response types.
type responsePointer[T any] interface {
	*T
	kmsg.Response
	Default()
}

// singleError returns the ErrorForm of a response that has a single error code.
func singleError[T any, A responsePointer[T]](part func(A, Visit)) *ErrorForm {
	return &ErrorForm{
		parts: func(r kmsg.Response, visit Visit) { part(r.(A), visit) },
		clear: func(r kmsg.Response) {
			a, version := r.(A), r.GetVersion()
			*a = *new(T)
			a.Default()
			a.SetVersion(version)
		},
	}
}

// errorPerItem returns the ErrorForm of a response that has an entry for each requested item. clear is nil if an entry
// holds only its name and its error.
func errorPerItem[Q kmsg.Request, A kmsg.Response](name func(Q, A), parts func(A, Visit), clear func(A)) *ErrorForm {
	return &ErrorForm{
		name:  func(q kmsg.Request, r kmsg.Response) { name(q.(Q), r.(A)) },
		parts: func(r kmsg.Response, visit Visit) { parts(r.(A), visit) },
		clear: func(r kmsg.Response) {
			if clear != nil {
				clear(r.(A))
			}
		},
	}
}

func (f *ErrorForm) response(req kmsg.Request, code errcode.Code, message *string) kmsg.Response {
	if f == nil {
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

func (f *ErrorForm) fail(resp kmsg.Response, code errcode.Code, message *string) {
	f.parts(resp, func(c *int16, m **string) {
		if *c = int16(code); m != nil {
			*m = message
		}
	})
}

func formOf(key int16) *ErrorForm {
	if s := Lookup(api.Key(key)); s != nil {
		return s.Errors
	}
	return nil
}

// ErrorResponse returns a response with the same error in every part, or nil if the request has no
// ErrorForm.
func ErrorResponse(req kmsg.Request, code errcode.Code, message *string) kmsg.Response {
	return formOf(req.Key()).response(req, code, message)
}

// Fail replaces the results of a response with an error. It keeps the names of the parts.
func Fail(resp kmsg.Response, code errcode.Code) {
	f := formOf(resp.Key())
	if f == nil {
		panic("invariant: cannot convert this response to an error response: " + kmsg.NameForKey(resp.Key()))
	}
	f.clear(resp)
	f.fail(resp, code, nil)
}

// VisitErrors visits each error code of a response, which must have an ErrorForm.
func VisitErrors(resp kmsg.Response, visit Visit) { formOf(resp.Key()).parts(resp, visit) }

// FirstErrorCode returns the error code of the first part of a response.
func FirstErrorCode(resp kmsg.Response) (first errcode.Code) {
	seen := false
	VisitErrors(resp, func(code *int16, _ **string) {
		if !seen {
			first, seen = errcode.Code(*code), true
		}
	})
	return first
}

// Refuse is like ErrorResponse for a request that is rejected before it reaches a handler. Authorization errors get
// Kafka's message.
func Refuse(req kmsg.Request, code errcode.Code) kmsg.Response {
	if s := Lookup(api.Key(req.Key())); s != nil {
		return s.reject(req, code)
	}
	return nil
}

func (s *Spec) reject(req kmsg.Request, code errcode.Code) kmsg.Response {
	if s.Refusal != nil {
		if resp := s.Refusal(req, code); resp != nil {
			return resp
		}
	}
	var message *string
	switch code {
	case topicDenied, groupDenied, txnDenied, clusterDenied:
		text := denialMessage(code)
		message = &text
	}
	return s.Errors.response(req, code, message)
}
