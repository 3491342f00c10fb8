package proto

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"odradek/core/config"
	"odradek/core/errcode"
)

// Causes of errors that are the client's own; Error wraps them.
var (
	ErrUnsupported = errors.New("the broker does not support this request")
	ErrTimeout     = errors.New("timed out waiting for a response")
	ErrUnreachable = errors.New("no broker is reachable")
	ErrLogin       = errors.New("authentication failed")
	ErrClosed      = errors.New("the client is closed")

	// ErrDisconnected means that a broker accepted a connection and then closed it.
	ErrDisconnected = errors.New("the broker closed the connection")
)

// Error says what failed, about which topic, partition and broker as far as they are known, why, and what to do.
type Error struct {
	Op        string // what was tried, such as "Produce"
	Topic     string
	Partition int32  // -1: none
	Broker    string // host:port
	Code      errcode.Code
	Message   string // of the broker
	Cause     error  // where Code is None
	Hint      string // what to do
}

func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString(e.Op)
	if e.Topic != "" {
		b.WriteString(" " + e.Topic)
		if e.Partition >= 0 {
			fmt.Fprintf(&b, "-%d", e.Partition)
		}
	}
	b.WriteString(": ")
	switch {
	case e.Code != errcode.None && e.Message != "":
		fmt.Fprintf(&b, "%s (%s)", e.Message, codeName(e.Code))
	case e.Code != errcode.None:
		b.WriteString(codeName(e.Code))
	default:
		b.WriteString(e.Cause.Error())
	}
	if e.Broker != "" {
		b.WriteString(" from " + e.Broker)
	}
	if p, denied := e.MissingPermission(); denied {
		b.WriteString(": you need an ACL that allows " + p.String())
	}
	if hint := cmp.Or(e.Hint, config.Advice(e.Message)); hint != "" {
		b.WriteString(": " + hint)
	}
	return b.String()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }
