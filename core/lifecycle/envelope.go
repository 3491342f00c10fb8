package lifecycle

import (
	"encoding/binary"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
)

// Most requests go to the controller as they are: this broker has judged them. Where the controller
// must know who asks, they go in an Envelope (KIP-590), as Kafka's brokers send all.

// needsAsker reports whether the controller's decision depends on who asks.
func (l *Lifecycle) needsAsker(r *contract.Request) bool {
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

// wrap puts a client's request into an envelope.
func wrap(r *contract.Request, body kmsg.Request, readsGroups bool) *kmsg.EnvelopeRequest {
	compact := func(dst []byte, s string) []byte { return append(binary.AppendUvarint(dst, uint64(len(s))+1), s...) }
	e := kmsg.NewPtrEnvelopeRequest()
	e.RequestData = kmsg.NewRequestFormatter(kmsg.FormatterClientID(r.ClientID)).AppendRequest(nil, body, 0)[4:]
	// Kafka's DefaultPrincipalData: version, type, name, whether a token stood for it, no tagged field.
	e.RequestPrincipal = append(compact(compact([]byte{0, 0}, r.Principal.Type), r.Principal.Name), 0, 0)
	if r.ByToken {
		e.RequestPrincipal[len(e.RequestPrincipal)-2] = 1
	}
	if r.Groups != "" || readsGroups { // even an empty set, which differs from unknown groups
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

// unwrap returns the answer that an envelope brings; nil: the request is to be sent again.
func (l *Lifecycle) unwrap(body kmsg.Request, e *kmsg.EnvelopeResponse) kmsg.Response {
	switch code := errcode.Code(e.ErrorCode); {
	case Again(code):
		return nil
	case code != errcode.None:
		return l.Refusal(body, code)
	}
	header := 4 // the correlation id
	if body.IsFlexible() {
		header++ // and no tagged field
	}
	resp := body.ResponseKind()
	if len(e.ResponseData) < header || resp.ReadFrom(e.ResponseData[header:]) != nil {
		return l.Refusal(body, errcode.UnknownServerError)
	}
	return resp
}
