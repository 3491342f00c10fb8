package clientlib

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// keysPerRequest is the number of groups or transactional IDs in one request. It bounds the size of
// the response, which can hold thousands of offsets for each group.
const keysPerRequest = 250

// outcomeOf is the result of a request for one group or transactional ID.
type outcomeOf[T any] struct {
	value T
	err   error
}

// batchCall sends one request for several keys and returns the outcomes by key. If the broker's
// version of the request takes only one key, it returns only the outcome of the first.
type batchCall[T any] func(keys []string, to proto.Target) (map[string]outcomeOf[T], error)

// perCoordinator runs call for batches of keys that have the same coordinator, and returns an outcome
// for every key. It retries keys whose coordinator is loading, moving or unreachable until ctx or the
// client's timeout ends.
func perCoordinator[T any](ctx context.Context, a *Admin, kind proto.CoordinatorKind, keys []string,
	call batchCall[T]) map[string]outcomeOf[T] {
	out := make(map[string]outcomeOf[T], len(keys))
	start, left := time.Now(), slices.Compact(slices.Sorted(slices.Values(keys)))
	for pause := leaderPause; ; pause = min(2*pause, leaderPauseMax) {
		byBroker := map[int32][]string{}
		found := inBatches(map[int32][]string{0: left}, func(keys []string, _ proto.Target) (
			map[string]outcomeOf[int32], error) {
			return a.findCoordinators(ctx, kind, keys)
		})
		for _, key := range left {
			if o := found[key]; o.err != nil {
				out[key] = outcomeOf[T]{err: o.err}
			} else {
				byBroker[o.value] = append(byBroker[o.value], key)
			}
		}
		maps.Copy(out, inBatches(byBroker, call))
		left = slices.DeleteFunc(left, func(key string) bool {
			err := out[key].err
			return retriableCoordinatorError(int16(Code(err))) == errcode.None && !errors.Is(err, proto.ErrUnreachable)
		})
		if len(left) == 0 || time.Since(start)+pause >= a.c.timeout {
			return out
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return out
		}
	}
}

// batch holds the keys of one request and the broker that receives it.
type batch struct {
	broker int32
	keys   []string
}

// inBatches runs call concurrently for batches of each broker's keys, and returns an outcome for every
// key. Keys that a response omits are requested again one at a time, which older brokers need.
func inBatches[T any](byBroker map[int32][]string, call batchCall[T]) map[string]outcomeOf[T] {
	var batches []batch
	for broker, keys := range byBroker {
		for some := range slices.Chunk(keys, keysPerRequest) {
			batches = append(batches, batch{broker, some})
		}
	}
	var mu sync.Mutex
	out := map[string]outcomeOf[T]{}
	for len(batches) > 0 {
		var omitted []batch
		_ = inParallel(batches, func(b batch) error { // errors are stored in the outcomes
			got, err := call(b.keys, proto.Broker(b.broker))
			mu.Lock()
			defer mu.Unlock()
			for _, key := range b.keys {
				switch o, ok := got[key]; {
				case err != nil:
					out[key] = outcomeOf[T]{err: err}
				case ok:
					out[key] = o
				case len(b.keys) > 1:
					omitted = append(omitted, batch{b.broker, []string{key}})
				default:
					out[key] = outcomeOf[T]{err: &proto.Error{Op: key, Partition: -1,
						Cause: errors.New(
							"the broker's response has no result for the requested group or transactional ID")}}
				}
			}
			return nil
		})
		batches = omitted
	}
	return out
}

// findCoordinators returns the node IDs of the coordinators of keys.
func (a *Admin) findCoordinators(ctx context.Context, kind proto.CoordinatorKind, keys []string) (
	map[string]outcomeOf[int32], error) {
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.CoordinatorKey, req.CoordinatorKeys, req.CoordinatorType = keys[0], keys, int8(kind)
	resp, broker, err := ask[*kmsg.FindCoordinatorResponse](ctx, a, req, proto.Any(), nil)
	if err != nil {
		return nil, err
	}
	found := resp.Coordinators
	if len(found) == 0 { // before version 4
		found = append(found, kmsg.FindCoordinatorResponseCoordinator{Key: keys[0], NodeID: resp.NodeID,
			ErrorCode: resp.ErrorCode, ErrorMessage: resp.ErrorMessage})
	}
	out := make(map[string]outcomeOf[int32], len(found))
	for _, c := range found {
		out[c.Key] = outcomeOf[int32]{c.NodeID,
			refusal("FindCoordinator "+c.Key, "", -1, broker, c.ErrorCode, c.ErrorMessage)}
	}
	return out, nil
}

// inOrder returns the successful values in the order of keys, and joins the distinct errors.
func inOrder[T any](keys []string, outcomes map[string]outcomeOf[T]) (values []T, err error) {
	var failed []error
	seen := map[string]bool{}
	for _, key := range keys {
		if o := outcomes[key]; o.err == nil {
			values = append(values, o.value)
		} else if text := o.err.Error(); !seen[text] {
			seen[text], failed = true, append(failed, o.err)
		}
	}
	return values, errors.Join(failed...)
}

// byKey returns the successful values by key, and joins the distinct errors.
func byKey[T any](keys []string, outcomes map[string]outcomeOf[T]) (map[string]T, error) {
	out := make(map[string]T, len(outcomes))
	for key, o := range outcomes {
		if o.err == nil {
			out[key] = o.value
		}
	}
	_, err := inOrder(keys, outcomes)
	return out, err
}
