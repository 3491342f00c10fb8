// Package manage is the client of ManageIceberg, and defines its results. The commands and the console share it. It
// needs no permission on topics, and does not link the writer.
package manage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/icebergmsg"
)

const (
	// brokerTimeout bounds one request to a table's broker. A job may take any time.
	brokerTimeout = 10 * time.Second
	// metadataDelay is how long a client retries while brokers disagree about a table or its leader.
	metadataDelay = 2 * time.Second
	retryDelay    = 50 * time.Millisecond
	// AnyTime is a value of Request.Through that refreshes the high watermarks without an early commit.
	AnyTime = 1
)

// ErrNoTable is wrapped by the error for a topic that does not exist or has no table.
var ErrNoTable = errors.New("no Iceberg table")

// Sleep waits for a duration, and returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// call sends a request, polls the job that it may start, and decodes the result. It returns the broker's time.
func call(ctx context.Context, c *clientlib.Client, to proto.Target, req icebergmsg.Request, result any) (int64,
	error) {
	for delay := 2 * time.Millisecond; ; delay = min(2*delay, 2*retryDelay) {
		op := clientlib.Operation{Request: &req, Target: to}
		if to != proto.Any() {
			op.Timeout, op.OneTry = brokerTimeout, req.Action == icebergmsg.Status
		}
		body, broker, err := c.DoFrom(ctx, op)
		if err != nil {
			return 0, err
		}
		resp := body.(*icebergmsg.Response)
		switch {
		case resp.ErrorCode == errcode.UnknownTopicOrPartition:
			return 0, fmt.Errorf("%w: %s", ErrNoTable, resp.Message)
		case resp.ErrorCode != errcode.None:
			return 0, &proto.Error{Op: "ManageIceberg", Topic: req.Topic, Partition: -1, Broker: broker,
				Code: resp.ErrorCode, Message: resp.Message}
		case resp.Job == 0:
			return resp.Now, json.Unmarshal(resp.Result, result)
		case !Sleep(ctx, delay):
			return 0, ctx.Err()
		}
		req.Job = resp.Job
	}
}

// Describe returns the status of a topic's table, or of all tables if topic is empty. A table whose broker does not
// respond is failing.
func Describe(ctx context.Context, c *clientlib.Client, topic string) ([]Status, error) {
	for deadline := time.Now().Add(metadataDelay); ; {
		all, settled, err := describe(ctx, c, topic)
		if settled || time.Now().After(deadline) || !Sleep(ctx, retryDelay) {
			return all, err
		}
	}
}

// describe is one attempt of Describe. settled is false if newer metadata may change the result.
func describe(ctx context.Context, c *clientlib.Client, topic string) (all []Status, settled bool, err error) {
	req := icebergmsg.Request{Action: icebergmsg.Status, Topic: topic}
	if _, err := call(ctx, c, proto.Any(), req, &all); err != nil {
		return nil, !errors.Is(err, ErrNoTable) && !hasCode(err, errcode.LeaderNotAvailable), err
	}
	type report struct {
		tables []Status
		err    error
	}
	reports := map[int32]*report{-1: {err: errors.New("partition 0 has no leader")}}
	req.Through, settled = AnyTime, true
	for i := range all {
		t := &all[i]
		r := reports[t.Broker]
		if r == nil {
			r = new(report)
			_, r.err = call(ctx, c, proto.Broker(t.Broker), req, &r.tables)
			reports[t.Broker] = r
		}
		at := slices.IndexFunc(r.tables, func(s Status) bool { return s.Topic == t.Topic && s.State != "" })
		if at >= 0 {
			*t = r.tables[at]
			continue
		}
		t.State, t.Reason, settled = Failing, fmt.Sprintf("broker %d has not started the writer", t.Broker), false
		if r.err != nil {
			t.Reason = "the writer is unavailable: " + r.err.Error()
		}
	}
	return all, settled, ctx.Err()
}

func hasCode(err error, code errcode.Code) bool {
	var e *proto.Error
	return errors.As(err, &e) && e.Code == code
}

// Await updates a status until the table has every record that was committed before start, or is stopped. It waits
// through failures, and returns false if ctx ends first.
func Await(ctx context.Context, c *clientlib.Client, t *Status, start time.Time) bool {
	req := icebergmsg.Request{Action: icebergmsg.Status, Topic: t.Topic}
	for {
		var list []Status
		elapsed := time.Since(start)
		now, err := call(ctx, c, proto.Broker(t.Broker), req, &list)
		if err == nil && len(list) == 1 && list[0].State != "" {
			*t = list[0]
			if req.Through == 0 { // convert start to the broker's clock, rounding up
				req.Through = now - elapsed.Milliseconds() + 1
				continue
			}
			if t.State == Running && t.Covers(req.Through) || t.State == Stopped && t.CheckedAt >= req.Through {
				return true
			}
		} else if list, _, err = describe(ctx, c, t.Topic); err == nil && len(list) == 1 {
			*t, req.Through = list[0], 0
		} else if errors.Is(err, ErrNoTable) {
			t.State, t.Reason = Failing, err.Error()
		}
		if !Sleep(ctx, retryDelay) {
			return false
		}
	}
}

// Run executes an action other than Status on the table's broker. It decodes the result, and also returns it whole.
func Run(ctx context.Context, c *clientlib.Client, action, topic string, result any) (whole json.RawMessage,
	err error) {
	list, err := Describe(ctx, c, topic)
	if err != nil {
		return nil, err
	}
	if len(list) != 1 || list[0].Broker < 0 {
		return nil, &proto.Error{Op: "ManageIceberg", Topic: topic, Code: errcode.LeaderNotAvailable}
	}
	req := icebergmsg.Request{Action: action, Topic: topic}
	if _, err := call(ctx, c, proto.Broker(list[0].Broker), req, &whole); err != nil {
		return nil, err
	}
	return whole, json.Unmarshal(whole, result)
}
