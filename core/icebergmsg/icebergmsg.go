// Package icebergmsg defines the ManageIceberg request. The host serves it, and it never reaches the core.
package icebergmsg

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/coder"
	"odradek/core/errcode"
)

// ClientID is the client ID with which brokers read topics for their tables.
const ClientID = "odradek-iceberg"

// These are the values of Request.Action. All but Status start a job, whose result the client then polls.
const (
	Status     = "status"
	Verify     = "verify"
	PlanResume = "plan-resume"
	Resume     = "resume"
)

// Request goes to the leader of the topic's partition 0, which responds without waiting.
type Request struct {
	Version int16
	Action  string
	Topic   string // for Status, empty selects all tables
	Job     int64  // the job to poll, or 0 to start one
	Through int64  // for Status: commit early if the table is not complete through this time, in Unix milliseconds
}

// Response is the response to a Request.
type Response struct {
	Version   int16
	ErrorCode errcode.Code
	Message   string
	Now       int64  // the broker's time, in Unix milliseconds
	Job       int64  // not 0 while the job runs
	Result    []byte // JSON, as defined in internal/services/iceberg/manage
}

var (
	errMalformed = errors.New("malformed message")
	format       = coder.Format{Malformed: errMalformed, Unsupported: errMalformed, Lenient: true}
)

func (m *Request) code(c *coder.Coder) *coder.Coder {
	c.String(&m.Action)
	c.String(&m.Topic)
	coder.Int64(c, &m.Job)
	coder.Int64(c, &m.Through)
	c.End()
	return c
}

func (m *Response) code(c *coder.Coder) *coder.Coder {
	c.Int16((*int16)(&m.ErrorCode))
	c.String(&m.Message)
	coder.Int64(c, &m.Now)
	coder.Int64(c, &m.Job)
	c.Bytes(&m.Result)
	c.End()
	return c
}

// The following methods implement kmsg.Request and kmsg.Response.

func (*Request) Key() int16                    { return int16(api.ManageIceberg) }
func (*Request) MaxVersion() int16             { return 0 }
func (*Request) IsFlexible() bool              { return true }
func (m *Request) SetVersion(v int16)          { m.Version = v }
func (m *Request) GetVersion() int16           { return m.Version }
func (m *Request) AppendTo(b []byte) []byte    { return m.code(format.Writer(b)).Written() }
func (m *Request) ReadFrom(b []byte) error     { return m.code(format.Reader(b)).Finish() }
func (m *Request) ResponseKind() kmsg.Response { return &Response{Version: m.Version} }

func (*Response) Key() int16                  { return int16(api.ManageIceberg) }
func (*Response) MaxVersion() int16           { return 0 }
func (*Response) IsFlexible() bool            { return true }
func (m *Response) SetVersion(v int16)        { m.Version = v }
func (m *Response) GetVersion() int16         { return m.Version }
func (m *Response) AppendTo(b []byte) []byte  { return m.code(format.Writer(b)).Written() }
func (m *Response) ReadFrom(b []byte) error   { return m.code(format.Reader(b)).Finish() }
func (m *Response) RequestKind() kmsg.Request { return &Request{Version: m.Version} }
