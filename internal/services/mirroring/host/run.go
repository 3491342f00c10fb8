// Package host runs the state machines of package mirroring with real Kafka clients and the system clock.
package host

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/services/mirroring"
	"odradek/net/codec"
)

// clientFunc returns the current client for the local or the source cluster.
type clientFunc func(mirroring.Side) (*clientlib.Client, error)

func sendCall(ctx context.Context, clientFor clientFunc, call *mirroring.Call) mirroring.Result {
	client, err := clientFor(call.Side)
	if err != nil {
		return mirroring.Result{ID: call.ID, Err: err}
	}
	resp, err := client.Do(ctx, clientlib.Operation{Request: call.Request, Target: call.Target,
		MaxVersion: call.MaxVersion, Refused: call.Refused, OneTry: call.OneTry, Timeout: time.Duration(call.Timeout)})
	if errors.Is(err, proto.ErrClosed) { // the client was replaced, because its properties file changed
		err = fmt.Errorf("%w: %w", proto.ErrUnreachable, err)
	}
	return mirroring.Result{ID: call.ID, Response: resp, Err: err}
}

// drive runs a machine until ctx ends. It calls stepped after each step, and returns if stepped returns false. If
// stepped returns a non-zero delay, the next step runs within that delay.
func drive(ctx context.Context, m mirroring.Machine, clientFor clientFunc, stepped func() (time.Duration, bool)) {
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	defer func() { cancel(); calls.Wait(); m.Close() }()
	began, timer, arrived := time.Now(), time.NewTimer(0), make(chan mirroring.Result, 64)
	defer timer.Stop()
	for {
		var results []mirroring.Result
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case r := <-arrived:
			for results = append(results, r); len(arrived) > 0; {
				results = append(results, <-arrived)
			}
		}
		if ctx.Err() != nil { // the results may only be cancellation errors
			return
		}
		now := time.Now()
		for _, call := range m.Step(mirroring.Now{Mono: int64(now.Sub(began)), Wall: wall(now)}, results) {
			calls.Go(func() {
				select {
				case arrived <- sendCall(ctx, clientFor, &call):
				case <-ctx.Done():
				}
			})
		}
		within, more := stepped()
		if !more {
			return
		}
		wait := cmp.Or(within, time.Hour)
		if at, ok := m.Deadline(); ok {
			wait = min(wait, time.Duration(at)-time.Since(began))
		}
		timer.Reset(wait)
	}
}

// Run runs a procedure until it returns or the context ends. A client that the procedure does not use may be nil.
func Run(ctx context.Context, local, source *clientlib.Client, o mirroring.Options,
	procedure func(*mirroring.Session) error) error {
	o.Codec = new(codec.Codec)
	task := mirroring.NewTask(o, procedure)
	drive(ctx, task, func(side mirroring.Side) (*clientlib.Client, error) {
		return [...]*clientlib.Client{local, source}[side], nil
	}, func() (time.Duration, bool) { done, _ := task.Done(); return 0, !done })
	if done, err := task.Done(); done {
		return err
	}
	return ctx.Err()
}

// Describe returns the status of one mirror, or of all for an empty name.
func Describe(ctx context.Context, client *clientlib.Client, name string,
	timeout time.Duration) (all []*mirroring.Status, err error) {
	err = Run(ctx, client, nil, mirroring.Options{RequestTimeout: int64(timeout)}, func(s *mirroring.Session) error {
		all, err = mirroring.Describe(s, name)
		return err
	})
	return all, err
}

// NewProbe returns a random, non-zero probe ID for mirroring.Create and mirroring.Alter.
func NewProbe() int64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never fails
	return int64(binary.BigEndian.Uint64(b[:]) | 1)
}
