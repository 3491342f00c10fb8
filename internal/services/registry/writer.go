package registry

import (
	"context"
	"crypto/rand"
	"errors"
	mathrand "math/rand/v2"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
	"odradek/net/codec"
)

// compressAbove is the batch size from which compression is needed to fit Kafka's default max.message.bytes.
const compressAbove = 512 << 10

// execute performs the steps of a principal's request. appended reports whether it sent a batch.
func (s *Store) execute(ctx context.Context, principal string, request state.Request) (
	_ state.Response, appended bool) {
	op := state.NewOperation(request, rand.Text())
	formats := s.formats.forRequest(principal)
	step := op.Start(s.View().For(formats, state.Evidence{})) // Start needs no evidence
	if step.Action == state.CatchUp && request.Kind == state.GetByID && s.inOutage.Load() {
		// During an outage, skip the catch-up for a known ID. It would only rule out that another context has the same
		// ID, and it would time out like the previous one.
		if known := op.Unavailable(s.viewFor(formats), "a catch-up timed out"); known.Response.Err == nil {
			s.requestRound()
			step = known
		}
	}
	if step.Action == state.CatchUp {
		step = s.catchUpFor(ctx, op, formats)
	}
	if step.Action == state.Respond {
		return step.Response, false
	}
	response, appended := s.write(ctx, principal, op, step, formats)
	if appended && request.Kind == state.Register {
		s.recordAssignedIDs()
	}
	return response, appended
}

func (s *Store) viewFor(formats *formatCache) *state.View {
	known := readEvidence(s.node.Image(), time.Now())
	known.Started, known.GapAtStart = !s.isNew, s.gapAtStart.Load()
	return s.View().For(formats, known)
}

// withWriteTimeout limits a write, or a wait for other writes. A write both appends and reads.
func (s *Store) withWriteTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := s.writes.WithTimeout(ctx, s.writeTimeout)
	s.reads.ExtendTimeouts(ctx)
	return ctx, cancel
}

// write performs the remaining steps of an operation, starting with its first append. Only one request writes at a
// time, and waiting principals are served in turn.
func (s *Store) write(ctx context.Context, principal string, op *state.Operation, step state.Step,
	formats *formatCache) (_ state.Response, appended bool) {
	ctx, cancel := s.withWriteTimeout(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	if s.writing.Acquire(ctx, principal) != nil {
		return op.Expire().Response, false
	}
	defer s.writing.Release(principal)
	formats = formats.forOwner("writer") // not the user's share: other writes wait for this one
	// Evaluate the request again if other writes were applied while it waited.
	if s.View().End() != step.Offset {
		step = op.CaughtUp(s.viewFor(formats))
	}
	for step.Action != state.Respond {
		backoff := time.Duration(step.BackoffMillis) * time.Millisecond
		switch {
		case backoff > 0 && !sleep(ctx, mathrand.N(backoff)):
			step = op.Expire()
		case step.Action == state.CatchUp:
			step = s.catchUpFor(ctx, op, formats)
		default:
			outcome, cause := s.append(ctx, step)
			appended = appended || outcome == state.Committed || outcome == state.Unknown
			step = op.Appended(outcome, cause)
		}
	}
	return step.Response, appended
}

func (s *Store) catchUpFor(ctx context.Context, op *state.Operation, formats *formatCache) state.Step {
	switch err := s.CatchUp(ctx); {
	case err == nil:
		return op.CaughtUp(s.viewFor(formats))
	case ctx.Err() != nil:
		return op.Expire()
	case !s.loaded.Load():
		return state.Step{Response: state.Response{Err: state.Errorf(codeLoading, "The schema registry has not "+
			"loaded its schemas yet: %v. Retry the request.", err)}}
	default:
		return op.Unavailable(s.viewFor(formats), err.Error())
	}
}

// append makes one attempt at a conditional append.
func (s *Store) append(ctx context.Context, step state.Step) (state.Outcome, *state.Error) {
	if err := s.prepareWrite(ctx); err != nil {
		return s.classify(ctx, err, state.NotAppended)
	}
	leader, err := s.leader()
	if err != nil {
		return s.classify(ctx, err, state.NotAppended)
	}
	batch, err := encodeBatch(step.Records)
	if err != nil {
		return s.classify(ctx, err, state.Rejected)
	}
	produce := proto.AppendAt(s.cfg.Topic, step.Offset, batch, int64(s.writeTimeout))
	response, err := s.send(ctx, s.writes, leader, produce.Request, produce.MaxVersion)
	if err == nil {
		result := proto.AppendResult(response)
		err = s.partitionError("Produce", result.ErrorCode, result.ErrorMessage)
	}
	if err != nil {
		return s.classify(ctx, err, state.Unknown)
	}
	return state.Committed, nil
}

// classify returns the outcome of a failed attempt. The fallback applies if the error does not prove another outcome.
func (s *Store) classify(ctx context.Context, err error, fallback state.Outcome) (state.Outcome, *state.Error) {
	if rejection, ok := errors.AsType[*state.Error](err); ok {
		return state.Rejected, rejection
	}
	cause := state.Errorf(state.StoreError, "Cannot write to the topic %s: %v.", s.cfg.Topic, err)
	switch code := clientlib.Code(err); {
	case code == errcode.OffsetOutOfRange:
		s.conflicts.Add(1)
		return state.NotAppended, nil
	case code == errcode.NotEnoughReplicas:
		return state.NotAppended, cause
	case code == errcode.MessageTooLarge || code == errcode.RecordListTooLarge:
		return state.Rejected, state.Errorf(state.TooLarge, "The change is too large for the topic %s; raise the "+
			"topic's max.message.bytes.", s.cfg.Topic)
	case errors.Is(err, proto.ErrUnsupported), code > errcode.None && !proto.Retriable(code):
		return state.Rejected, cause
	case ctx.Err() != nil:
		return fallback, nil // keep the more specific error of an earlier attempt
	}
	return fallback, cause
}

func encodeBatch(records []state.Record) ([]byte, error) {
	size, compression := 0, record.CodecNone
	for _, r := range records {
		if size += len(r.Key) + len(r.Value); size > compressAbove {
			compression = record.CodecGzip
		}
	}
	var builder record.Builder
	builder.Reset(record.PlainSpec(record.Attributes(compression)))
	now := record.UnixMillis(time.Now().UnixMilli())
	for _, r := range records {
		var headers []record.Header
		if r.WriteID != "" {
			headers = []record.Header{{Key: []byte(state.WriteIDHeader), Value: []byte(r.WriteID)}}
		}
		builder.Append(now, r.Key, r.Value, headers)
	}
	batch, err := builder.Build(new(codec.Codec))
	return batch.Data, err
}
