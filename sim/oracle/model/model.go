// Package model is the reference model of what clients can observe. For a request, it builds the response that Apache
// Kafka's rules require, and compares every field with the response that the broker sent. It reads the metadata image
// as data, and calls none of the broker's decisions. Start reading at Exchange.Check and specOf.
package model

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// spec is the model of one API. It names fields without their path.
type spec struct {
	// expect returns the expected response, or nil if the model does not define one for the request.
	expect func(*view) kmsg.Response
	// ordered lists the arrays of structs whose order matters. The order of numbers always matters.
	ordered []string
	// unchecked lists the fields that are not compared, each with the reason.
	unchecked [][2]string
	// begin, if set, runs when the request arrives.
	begin func(*Exchange)
	// forwarded is set if the controller serves the request.
	forwarded bool
}

// specOf returns the model of an API. Its function expect is nil if the API is not modelled.
func specOf(key kmsg.Key) spec {
	switch key {
	case kmsg.Metadata:
		return spec{expect: (*view).metadata}
	case kmsg.DescribeCluster:
		return spec{expect: (*view).describeCluster}
	case kmsg.FindCoordinator:
		return spec{expect: (*view).findCoordinator}
	case kmsg.DescribeTopicPartitions:
		return spec{expect: (*view).describeTopicPartitions, ordered: []string{"Topics", "Partitions"}}
	case kmsg.DescribeACLs:
		return spec{expect: (*view).describeACLs}
	case kmsg.DescribeClientQuotas:
		return spec{expect: (*view).describeQuotas}
	case kmsg.DescribeUserSCRAMCredentials:
		return spec{expect: (*view).describeCredentials}
	case kmsg.DescribeConfigs:
		return spec{expect: (*view).describeConfigs, unchecked: [][2]string{
			{"Documentation", "the text is Odradek's own"},
			{"IsDefault", "only version 0 has it, which the broker does not serve"}}}
	}
	for _, area := range []func(kmsg.Key) spec{logSpec, groupSpec, adminSpec, shareSpec} {
		if s := area(key); s.expect != nil {
			return s
		}
	}
	return spec{}
}

// Broker is the model of one process of a broker. Call Publish before the first request.
type Broker struct {
	ID        int32
	Host      string // the address at which clients connect
	Port      int32
	Listener  string
	ClusterID string

	AutoCreate    bool   // auto.create.topics.enable
	Authorizer    bool   // authorizer.class.name is set
	SuperUsers    string // super.users
	AllowEveryone bool   // allow.everyone.if.no.acl.found
	Limits        limit.Scale

	Logs   LogState
	Groups GroupState
	Admin  AdminState

	shares shareState
	txns   txnTimers

	latest    *published
	want, got []byte // buffers of view.compare
}

// published is a node in the list of a broker's metadata images, which leads from older to newer ones.
type published struct {
	image *image.Image
	next  *published
}

// changesACLs reports whether any later image has other ACLs.
func (p *published) changesACLs() bool {
	for ; p.next != nil; p = p.next {
		if !p.image.SameACLs(p.next.image) {
			return true
		}
	}
	return false
}

// Publish records a metadata image that the broker has published.
func (b *Broker) Publish(img *image.Image) {
	p := &published{image: img}
	if b.latest != nil {
		b.latest.next = p
	}
	b.latest = p
}

// Client identifies the sender of a request.
type Client struct {
	Principal, Host string
	Groups          []string // from its credential
	id              string   // the client ID in the request header
}

// Exchange is a request that waits for its response.
type Exchange struct {
	// Controller describes the active controller. Set it before Check if Forwarded returns true.
	Controller Controller

	spec
	broker  *Broker
	client  Client
	request kmsg.Request
	arrival *published // the broker's metadata when the request arrived
	began   any        // what spec.begin has recorded
}

// Controller describes what has happened between a request that the controller serves and its response.
type Controller struct {
	Before    *image.Image  // the oldest metadata of any active controller at the request; nil if it is unknown
	Voters    oracle.Voters // as the broker knows them
	Waiting   int           // the other requests of clients that were waiting for the controller
	ElapsedMs int64
	Run       interface{ Reach(mark.Mark) }
}

// Request begins an exchange. The frame must be a valid request without its size field. Request returns nil if the API
// is not modelled.
func (b *Broker) Request(client Client, frame []byte) *Exchange {
	key := int16(binary.BigEndian.Uint16(frame))
	s := specOf(kmsg.Key(key))
	if s.expect == nil {
		return nil
	}
	req := kmsg.RequestForKey(key)
	req.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
	idEnd := 10 + max(int(int16(binary.BigEndian.Uint16(frame[8:]))), 0)
	body := frame[idEnd:]
	client.id = string(frame[10:idEnd])
	if req.IsFlexible() {
		body = body[1:] // simulated clients put no tagged fields in the header
	}
	if req.ReadFrom(body) != nil {
		return nil
	}
	x := &Exchange{spec: s, broker: b, client: client, request: req, arrival: b.latest}
	if s.begin != nil {
		s.begin(x)
	}
	return x
}

// Forwarded reports whether the controller serves the request.
func (x *Exchange) Forwarded() bool { return x.forwarded }

// Describes reports whether the response depends only on the metadata.
func (x *Exchange) Describes() bool { return x.begin == nil }

// view is one evaluation of the model, for one metadata image.
type view struct {
	*Exchange
	image *image.Image
	// actual is the broker's response. A model may remove the entries about which it knows nothing.
	actual kmsg.Response
	// allowed holds the values that a field may have in place of the expected one. A nil list allows any value.
	allowed map[string][]any
	// violation reports a broken rule that is not a difference in one field.
	violation error
}

// Check compares a response frame, with its size field, with the model. The response may reflect any one image that the
// broker has published since the request. An error describes the difference from the newest image.
func (x *Exchange) Check(frame []byte) error {
	body := frame[8:]
	if x.request.IsFlexible() && x.request.Key() != kmsg.ApiVersions.Int16() {
		body = body[1:]
	}
	var err error
	for p := x.arrival; p != nil; p = p.next {
		if err = x.checkAt(p.image, body); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s v%d for %s: %w; the request was %s", kmsg.NameForKey(x.request.Key()),
		x.request.GetVersion(), x.client.Principal, err, format(x.request))
}

func (x *Exchange) checkAt(img *image.Image, body []byte) error {
	v := &view{Exchange: x, image: img, actual: x.request.ResponseKind(), allowed: map[string][]any{}}
	if err := v.actual.ReadFrom(body); err != nil {
		return misleadingError{fmt.Errorf("the response cannot be decoded: %w", err)}
	}
	if x.broker.Groups.step.Withdrawn && hasError(reflect.ValueOf(v.actual).Elem(), errcode.NotCoordinator) {
		return nil // a withdrawn broker coordinates nothing
	}
	expected := x.expect(v)
	if expected == nil {
		return v.violation
	}
	if v.hasRequestQuota() {
		v.allowed["ThrottleMillis"] = nil // oracles U1 to U3 check the throttle time
	}
	return v.compare(expected)
}

// hasError reports whether a response has an error code at any depth.
func hasError(v reflect.Value, code errcode.Code) bool {
	if field := v.FieldByName("ErrorCode"); field.IsValid() && field.Int() == int64(code) {
		return true
	}
	for i := range v.NumField() {
		list := v.Field(i)
		for j := 0; list.Kind() == reflect.Slice && j < list.Len(); j++ {
			if entry := list.Index(j); entry.Kind() == reflect.Struct && hasError(entry, code) {
				return true
			}
		}
	}
	return false
}

// compare compares both responses as a client decodes them, so a field that the version lacks has its default value.
func (v *view) compare(expected kmsg.Response) error {
	expected.SetVersion(v.request.GetVersion())
	want, got := expected.AppendTo(v.broker.want[:0]), v.actual.AppendTo(v.broker.got[:0])
	v.broker.want, v.broker.got = want, got
	if bytes.Equal(want, got) {
		return nil
	}
	c := comparison{allowed: v.allowed, ordered: v.ordered}
	for _, field := range v.unchecked {
		c.allowed[field[0]] = nil
	}
	return c.responses(v.decode(want), v.decode(got))
}

func (x *Exchange) decode(body []byte) kmsg.Response {
	resp := x.request.ResponseKind()
	_ = resp.ReadFrom(body) // kmsg has encoded it
	return resp
}
