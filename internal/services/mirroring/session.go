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
	// Progress is called with a description of what the procedure is waiting for. It is optional.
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
	ready  func() bool // the current wait ends when this returns true; may be nil
	until  int64       // the monotonic deadline of the current wait

	brokers    [2][]int32 // the broker IDs of each cluster, from its last metadata
	staleCount [2]int     // how often each cluster's metadata was marked as stale

	knownGroups  [2]map[string]proto.Target // the coordinators of the groups that had offsets in the last listing
	newestOffset record.Offset              // the highest metadata offset that a local broker has reported
}

// wait suspends the session until ready returns true or the monotonic time until is reached. ready may be nil.
func (s *Session) wait(ready func() bool, until int64) {
	if s.ready, s.until = ready, until; !s.yield(struct{}{}) {
		panic(machineClosed{})
	}
}

func (s *Session) sleep(d int64) { s.wait(nil, s.now.Mono+max(d, 1)) }

// backoff returns the delay after a number of attempts.
func backoff(attempts int, limit int64) int64 { return min(20*millisecond<<min(attempts, 10), limit) }

// call is one request that a session sends.
type call struct {
	side    Side
	to      proto.Target
	req     kmsg.Request
	version int16 // the highest version to use; 0 means any
	// retryCode, if set, extracts an error code from the response. The client then retries until its timeout, instead
	// of failing at the first error.
	retryCode func(kmsg.Response) errcode.Code
}

func (c *call) operation(timeout int64) proto.Operation {
	return proto.Operation{Request: c.req, Target: c.to, MaxVersion: cmp.Or(c.version, -1), Timeout: timeout,
		OneTry: c.retryCode == nil && c.to != proto.Any(), Refused: c.retryCode}
}

// maxCallsInFlight bounds the requests that a session has in flight.
const maxCallsInFlight = 64

// sendAll sends requests concurrently, and returns their results in the same order.
func (s *Session) sendAll(calls []call) []Result {
	results, open := make([]Result, len(calls)), 0
	for i := range calls {
		if open == maxCallsInFlight {
			s.wait(func() bool { return open < maxCallsInFlight }, never)
		}
		open++
		s.send(calls[i].side, calls[i].operation(s.RequestTimeout), func(r Result) {
			r.Err = classifyError(calls[i].side, r.Err)
			results[i] = r
			open--
		})
	}
	if open > 0 {
		s.wait(func() bool { return open == 0 }, never)
	}
	return results
}

func sendRequest[R kmsg.Response](s *Session, c call) (R, error) {
	r := s.sendAll([]call{c})[0]
	resp, _ := r.Response.(R)
	return resp, r.Err
}

// poll repeats attempt until it returns an empty waitsFor. It also retries after temporary errors. If timeout is not 0
// and expires, poll returns an Unmet error that includes the last waitsFor.
func (s *Session) poll(timeout int64, attempt func() (waitsFor string, err error)) error {
	for n, start := 0, s.now.Mono; ; n++ {
		waitsFor, err := attempt()
		switch {
		case err != nil && !isTemporary(err):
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

// retry repeats an attempt after temporary errors, for one request timeout. Time counts from the first error unless the
// cluster was unreachable, because a slow link or a quota may have delayed the first attempt.
func (s *Session) retry(attempt func() error) error {
	for n, start := 0, s.now.Mono; ; n++ {
		err := attempt()
		if n == 0 && codeOf(err) != errcode.None {
			start = s.now.Mono
		}
		if err == nil || !isTemporary(err) || s.now.Mono-start >= s.RequestTimeout {
			return err
		}
		s.sleep(backoff(n, 500*millisecond))
	}
}

// Kind classifies an Error. Its value is the exit code of the CLI.
type Kind int

// The values of Kind.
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
	Code errcode.Code // the broker's error code, or None
	Text string
	// cause is set only for errors from the local cluster. Otherwise the CLI would add advice that refers to the wrong
	// cluster.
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

// isTemporary reports whether repeating the operation may succeed without an operator.
func isTemporary(err error) bool {
	var e *Error
	return errors.As(err, &e) && (e.Kind == Unreachable || proto.Retriable(e.Code) ||
		e.Code == errcode.FencedStateEpoch)
}

// classifyError converts a client error to an *Error, and prefixes errors from the source cluster with "source: ".
func classifyError(side Side, err error) error {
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
	case errors.Is(err, proto.ErrUnsupported):
		e.Code = errcode.UnsupportedVersion
	case e.Code == errcode.ResourceNotFound, e.Code == errcode.UnknownTopicOrPartition:
		e.Kind = NotFound
	case e.Code == errcode.TopicAlreadyExists:
		e.Kind = Exists
	}
	return e
}

// errorForCode returns the error for a code in a response, or nil.
func errorForCode[C ~int16](side Side, op string, at partition, code C, message string) error {
	if code == 0 {
		return nil
	}
	return classifyError(side, &proto.Error{Op: op, Topic: at.topic, Partition: at.index, Code: errcode.Code(code),
		Message: message})
}

func stringOrEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
