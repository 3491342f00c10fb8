package lifecycle

import (
	"encoding/binary"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

// The broker authorizes most requests itself and forwards them unchanged. If the controller needs the client's
// principal, the broker wraps the request in an Envelope (KIP-590). Kafka's brokers wrap every request.

// needsPrincipal reports whether the controller needs the client's principal to handle a request.
func (l *Lifecycle) needsPrincipal(r *contract.Request) bool {
	switch r.Key {
	case api.CreateDelegationToken, api.RenewDelegationToken, api.ExpireDelegationToken:
		return true
	case api.CreateTopics, api.DeleteTopics, api.CreatePartitions:
		for range l.Committed.Quotas() {
			return true
		}
	}
	return false
}

// wrap wraps a client's request in an Envelope.
func wrap(r *contract.Request, body kmsg.Request, readsGroups bool) *kmsg.EnvelopeRequest {
	compact := func(dst []byte, s string) []byte { return append(binary.AppendUvarint(dst, uint64(len(s))+1), s...) }
	e := kmsg.NewPtrEnvelopeRequest()
	e.RequestData = kmsg.NewRequestFormatter(kmsg.FormatterClientID(r.ClientID)).AppendRequest(nil, body, 0)[4:]
	// Encode Kafka's DefaultPrincipalData: the version, type, name, token flag and an empty set of tagged fields.
	e.RequestPrincipal = append(compact(compact([]byte{0, 0}, r.Principal.Type), r.Principal.Name), 0, 0)
	if r.ByToken {
		e.RequestPrincipal[len(e.RequestPrincipal)-2] = 1
	}
	if r.Groups != "" || readsGroups { // send an empty set too, because a missing tag means that the groups are unknown
		e.RequestPrincipal[len(e.RequestPrincipal)-1] = 1
		e.RequestPrincipal = binary.AppendUvarint(e.RequestPrincipal, access.GroupsTag)
		e.RequestPrincipal = append(binary.AppendUvarint(e.RequestPrincipal, uint64(len(r.Groups))), r.Groups...)
	}
	host, err := netip.ParseAddr(r.Host)
	if err != nil {
		host = netip.IPv4Unspecified()
	}
	e.ClientHostAddress = host.AsSlice()
	return e
}

// unwrap returns the response in an Envelope, or nil if the request must be retried.
func (l *Lifecycle) unwrap(body kmsg.Request, e *kmsg.EnvelopeResponse) kmsg.Response {
	switch code := errcode.Code(e.ErrorCode); {
	case Again(code):
		return nil
	case code != errcode.None:
		return l.Refusal(body, code)
	}
	header := 4 // the correlation ID
	if body.IsFlexible() {
		header++ // an empty set of tagged fields
	}
	resp := body.ResponseKind()
	if len(e.ResponseData) < header || resp.ReadFrom(e.ResponseData[header:]) != nil {
		return l.Refusal(body, errcode.UnknownServerError)
	}
	return resp
}
