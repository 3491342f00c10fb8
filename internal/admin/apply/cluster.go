// Package apply reads the topics, users, ACLs and quotas of a cluster, and validates and executes
// plans. It uses only the Kafka protocol, and batches the requests for many resources.
//
// See design record 48.
package apply

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Cluster is the cluster that a command works on.
type Cluster struct {
	Client *clientlib.Client
	// Timeout limits each wait for a change to become visible on the brokers.
	Timeout time.Duration
	// Warn reports a warning, for example that a result may be incomplete.
	Warn func(message string)

	defaultPartitions int // the broker's num.partitions; set by Validate if a change depends on it
}

// send sends a request that any broker can serve.
func send[R kmsg.Response](ctx context.Context, c *Cluster, req kmsg.Request) (resp R, err error) {
	r, err := c.Client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Any()})
	if err != nil {
		return resp, err
	}
	return r.(R), nil
}

// brokerError returns the error for a code in a response, or nil. topic may be empty.
func brokerError(request, topic string, code int16, message *string) error {
	if code == 0 {
		return nil
	}
	err := &proto.Error{Op: request, Topic: topic, Partition: -1, Code: errcode.Code(code)}
	if message != nil && *message != err.Code.String() {
		err.Message = *message
	}
	return err
}

// ignoreCodes removes the errors that have one of the given codes from a joined error.
func ignoreCodes(err error, codes ...errcode.Code) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var rest []error
		for _, one := range joined.Unwrap() {
			rest = append(rest, ignoreCodes(one, codes...))
		}
		return errors.Join(rest...)
	}
	if slices.Contains(codes, clientlib.Code(err)) {
		return nil
	}
	return err
}

// pause waits for a time or until the context ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
