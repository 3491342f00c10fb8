package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

// Act is an audit log entry for an attempted or completed change.
type Act struct {
	Who  access.Subject
	What api.Key
	On   []string // the names of the first affected resources
	More int      // the number of additional resources
	Code errcode.Code

	Changes bool     // the request changes state that other clients see
	Done    bool     // at least one part succeeded, regardless of Code
	Unknown bool     // there was no response; Done then means that it may have been done
	Denied  []string // the first permissions that were missing

	effective bool // the authorized part of the request changes something; see Submit
}

// maxAuditNames limits the number of names in one entry.
const maxAuditNames = 10

func (a *Act) addResource(name string) {
	const longest = 249
	if len(name) > longest {
		name = name[:longest] + "…"
	}
	if len(a.On) < maxAuditNames {
		a.On = append(a.On, name)
	} else {
		a.More++
	}
}

// Deny records a missing permission.
func (a *Act) Deny(operation kmsg.ACLOperation, on kmsg.ACLResourceType, name string) {
	if len(a.Denied) < maxAuditNames {
		a.Denied = append(a.Denied, operation.String()+" "+on.String()+" "+name)
	}
}

// Audit describes how the audit log reports a request that changes something for other clients.
type Audit struct {
	// Resources adds the names of the changed resources. It must not add config values or tokens,
	// which may be secrets. Optional.
	Resources func(*Act, kmsg.Request)
	// Outcome records the error codes of the response. If it is nil, all codes that Spec.Errors visits are recorded.
	Outcome func(*Act, kmsg.Response)
	// Skips reports whether a request is not audited, for example because it only reads. It is optional.
	Skips func(kmsg.Request) bool
}

func auditResources[Q kmsg.Request](add func(*Act, Q)) func(*Act, kmsg.Request) {
	return func(a *Act, req kmsg.Request) { add(a, req.(Q)) }
}

func auditOutcome[A kmsg.Response](note func(*Act, A)) func(*Act, kmsg.Response) {
	return func(a *Act, resp kmsg.Response) { note(a, resp.(A)) }
}

// ActOf starts the audit entry of a request. It returns nil for a request that is not audited.
func ActOf(who *access.Subject, req kmsg.Request) *Act {
	s := Lookup(api.Key(req.Key()))
	if s == nil || s.Audit == nil || s.Audit.Skips != nil && s.Audit.Skips(req) {
		return nil
	}
	a := &Act{Who: *who, What: s.Key, Changes: true}
	if s.Audit.Resources != nil {
		s.Audit.Resources(a, req)
	}
	return a
}

// Outcome records the first error of the response, and whether any part of it succeeded.
func (a *Act) Outcome(resp kmsg.Response) {
	switch s := Lookup(api.Key(resp.Key())); {
	case s == nil || s.Audit == nil:
	case s.Audit.Outcome != nil:
		s.Audit.Outcome(a, resp)
	default:
		s.Errors.parts(resp, func(code *int16, _ **string) { a.recordCode(*code) })
		a.Done = a.Done && (s.Audit.Resources == nil || len(a.On) > 0)
	}
}

// Submit records whether the request still names something to change after authorization has removed the denied parts.
func (a *Act) Submit(req kmsg.Request) {
	if a == nil || !a.Changes {
		return
	}
	a.effective = Lookup(a.What).Audit.Resources == nil || len(ActOf(&a.Who, req).On) > 0
}

// Abandon records that the connection closed before the response. The change may still happen.
func (a *Act) Abandon() { a.Unknown, a.Done = true, a.effective }

// recordTopLevelCode records an error code that applies to several parts of a response. It ignores success, because
// that does not mean that any part succeeded.
func (a *Act) recordTopLevelCode(code int16) {
	if code != 0 {
		a.recordCode(code)
	}
}

func (a *Act) recordCode(code int16) {
	a.Done = a.Done || code == 0
	if a.Code == errcode.None {
		a.Code = errcode.Code(code)
	}
}
