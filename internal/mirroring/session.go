package mirroring

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

// Options configure a Session.
type Options struct {
	Codec          record.Codec
	RequestTimeout int64 // default: 10 s
	// Progress receives what a procedure is waiting for. It is optional.
	Progress func(text string)
}

func (o Options) withDefaults() Options {
	if o.RequestTimeout = cmp.Or(o.RequestTimeout, 10*second); o.Progress == nil {
		o.Progress = func(string) {}
	}
	return o
}

// Session lets sequential code send requests and sleep. It is valid only inside the procedure that received it.
type Session struct {
	*loop
	Options
	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
	ready  func() bool // ends the current wait; may be nil
	until  int64       // also ends it

	brokers [2][]int32 // of each side, as of its latest metadata
	doubts  [2]int     // how often the metadata of each side was followed by an error
	rotated [2]int

	knownGroups [2][]string // that had offsets at the latest complete reading of each side
}

// wait returns when ready, which may be nil, returns true, and at the latest at a monotonic time.
func (s *Session) wait(ready func() bool, until int64) {
	if s.ready, s.until = ready, until; !s.yield(struct{}{}) {
		panic(closed{})
	}
}

func (s *Session) sleep(d int64) { s.wait(nil, s.now.Mono+max(d, 1)) }

// backoff returns the delay after a number of attempts.
func backoff(attempts int, limit int64) int64 { return min(20*millisecond<<min(attempts, 10), limit) }

// call is a request of a session.
type call struct {
	side    Side
	to      proto.Target
	req     kmsg.Request
	version int16 // the highest; 0: any
	// refused makes the client retry until its timeout, instead of failing at the first error.
	refused func(kmsg.Response) errcode.Code
}

func (c *call) operation(timeout int64) proto.Operation {
	return proto.Operation{Request: c.req, Target: c.to, MaxVersion: cmp.Or(c.version, -1), Timeout: timeout,
		OneTry: c.refused == nil && c.to != proto.Any(), Refused: c.refused}
}

// callsAtOnce bounds the requests that a session has in flight.
const callsAtOnce = 64

// all sends requests concurrently, and returns their results in the same order.
func (s *Session) all(calls []call) []Result {
	results, open := make([]Result, len(calls)), 0
	for i := range calls {
		if open == callsAtOnce {
			s.wait(func() bool { return open < callsAtOnce }, never)
		}
		open++
		s.send(calls[i].side, calls[i].operation(s.RequestTimeout), func(r Result) {
			r.Err = failure(calls[i].side, r.Err)
			results[i] = r
			open--
		})
	}
	if open > 0 {
		s.wait(func() bool { return open == 0 }, never)
	}
	return results
}

func ask[R kmsg.Response](s *Session, c call) (R, error) {
	r := s.all([]call{c})[0]
	resp, _ := r.Response.(R)
	return resp, r.Err
}

// poll repeats an attempt until it waits for nothing. It continues after temporary errors. If the timeout is not 0 and
// expires, it returns an Unmet error that says what the last attempt was waiting for.
func (s *Session) poll(timeout int64, attempt func() (waitsFor string, err error)) error {
	for n, start := 0, s.now.Mono; ; n++ {
		waitsFor, err := attempt()
		switch {
		case err != nil && !temporary(err):
			return err
		case err != nil:
			waitsFor = err.Error()
		case waitsFor == "":
			return nil
		}
		if timeout > 0 && s.now.Mono-start >= timeout {
			return errorf(Unmet, "timed out: %s", waitsFor)
		}
		s.Progress(waitsFor)
		s.sleep(backoff(n, 500*millisecond))
	}
}

// retry repeats an attempt after temporary errors, for one request timeout.
func (s *Session) retry(attempt func() error) error {
	for n, start := 0, s.now.Mono; ; n++ {
		if err := attempt(); err == nil || !temporary(err) || s.now.Mono-start >= s.RequestTimeout {
			return err
		}
		s.sleep(backoff(n, 500*millisecond))
	}
}

// Kind classifies an Error. Its value is the exit code of the CLI.
type Kind int

// The kinds.
const (
	Failed      Kind = 1
	Unreachable Kind = 3
	Denied      Kind = 4
	NotFound    Kind = 5
	Exists      Kind = 6
	Unmet       Kind = 10 // the clusters are not in the required state
)

// Error is an error of a procedure.
type Error struct {
	Kind Kind
	Code errcode.Code // of a broker; may be None
	Text string
	// cause is set only for the local cluster, so that no advice about a source's error names the wrong cluster.
	cause error
}

func (e *Error) Error() string { return e.Text }
func (e *Error) Unwrap() error { return e.cause }

// ExitCode returns the exit code of a command that fails with this error.
func (e *Error) ExitCode() int { return int(e.Kind) }

func errorf(kind Kind, format string, args ...any) error {
	return &Error{Kind: kind, Text: fmt.Sprintf(format, args...)}
}

// codeOf returns the broker's error code in an error, or None.
func codeOf(err error) errcode.Code {
	if e := (*Error)(nil); errors.As(err, &e) {
		return e.Code
	}
	return errcode.None
}

// temporary reports whether repeating the operation may succeed without an operator.
func temporary(err error) bool {
	var e *Error
	return errors.As(err, &e) && (e.Kind == Unreachable || proto.Retriable(e.Code) ||
		e.Code == errcode.FencedStateEpoch)
}

// failure classifies the error of a client, and names its side.
func failure(side Side, err error) error {
	if err == nil {
		return nil
	}
	e := &Error{Kind: Failed, Text: "source: " + err.Error()}
	if side == Local {
		e.Text, e.cause = err.Error(), err
	}
	if p := (*proto.Error)(nil); errors.As(err, &p) {
		if _, denied := p.MissingPermission(); denied {
			e.Kind = Denied
		}
		e.Code = p.Code
	}
	switch {
	case errors.Is(err, proto.ErrLogin):
		e.Kind, e.Code = Denied, errcode.SaslAuthenticationFailed
	case errors.Is(err, proto.ErrUnreachable), errors.Is(err, proto.ErrTimeout):
		e.Kind = Unreachable
	case e.Code == errcode.ResourceNotFound, e.Code == errcode.UnknownTopicOrPartition:
		e.Kind = NotFound
	case e.Code == errcode.TopicAlreadyExists:
		e.Kind = Exists
	}
	return e
}

// rejected returns the error for a code in a response, or nil.
func rejected[C ~int16](side Side, op string, at partition, code C, message string) error {
	if code == 0 {
		return nil
	}
	return failure(side, &proto.Error{Op: op, Topic: at.topic, Partition: at.index, Code: errcode.Code(code),
		Message: message})
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
