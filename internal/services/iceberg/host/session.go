package host

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/clientlib/schema"
	"odradek/disk/object"
	"odradek/internal/services/iceberg/kafkalog"
	"odradek/internal/services/iceberg/manage"
	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/writer"
)

// electionWait is how long Describe retries, so that a new topic or a leader change does not fail a table.
const electionWait = 2 * time.Second

// session connects one goroutine with a table's topic, registry, store and catalog. It implements writer.Log.
type session struct {
	*kafkalog.Log
	worker *worker

	core, large semaphore // nil unless the session holds them
	downloaded  int64     // bytes in this turn
	uploaded    int64     // likewise, in completed uploads
	largeFrom   int64     // the downloaded bytes that indicate a large merge; 0 if the session does not merge
	// caughtUp is set if the registry has caught up since the last response, and so has the schemas of its records.
	caughtUp bool
}

func (w *worker) newSession() *session {
	s := &session{worker: w}
	s.Log = kafkalog.New(kafkalog.Config{Topic: w.topic, Compacted: w.compacted, Codec: &w.codec, Do: s.do,
		Sleep: func(ctx context.Context, d int64) { manage.Sleep(ctx, time.Duration(d)) }})
	return s
}

// config decodes nothing.
func (s *session) config() writer.Config {
	w := s.worker
	c := writer.Config{Catalog: yieldingCatalog{w.lake.Catalog, s}, Files: w.lake.Files, Namespace: w.cfg.Namespace,
		Table: w.Name, Topic: w.topic, Log: s, Partitioning: w.Partitioning,
		Maintenance: w.cfg.Maintenance && !w.Unmaintained, RetentionMs: w.RetentionMs,
		SnapshotRetentionMs: w.cfg.SnapshotRetentionMs, Limits: limitsFor(w.broker.MemoryBudget().Tables),
		Now: w.nowMs, Random: rand.Uint64, ExpiryPaused: w.broker.ExpiryPaused, History: w.broker.History}
	c.Files = c.Files.Through(func(store object.Creator) object.Creator { return yieldingStore{store, s} })
	if w.lake.REST != nil {
		c.Browser, c.FlatMetadata = yieldingBrowser{w.lake.REST, s}, true
	}
	return c
}

// writingConfig decodes what the topic asks for.
func (s *session) writingConfig() writer.Config {
	c, w := s.config(), s.worker
	if w.Mode == "schema" {
		c.Registry = schemas{session: s}
	}
	if w.DecodesKeys {
		c.Decoding.Keys = schemas{session: s, ofKeys: true}
	}
	if w.LatestSchema {
		c.Decoding.Latest = s.latestID
	}
	return c
}

// comparingConfig can decode the record of any row, whatever the topic's configs were when the row was written.
func (s *session) comparingConfig() writer.Config {
	c := s.config()
	c.Registry, c.Decoding.Keys = schemas{session: s}, schemas{session: s, ofKeys: true}
	return c
}

func (s *session) do(ctx context.Context, op proto.Operation) (kmsg.Response, error) {
	defer s.yield()()
	s.caughtUp = false
	return s.worker.client.Do(ctx, clientlib.Operation{Request: op.Request, Target: op.Target, OneTry: op.OneTry,
		Timeout: time.Duration(op.Timeout)})
}

// Describe implements writer.Log.
func (s *session) Describe(ctx context.Context) (writer.Topic, error) {
	defer s.yield()()
	for deadline := time.Now().Add(electionWait); ; {
		topic, err := s.Log.Describe(ctx)
		// Records that were produced after a change of the topic's configs belong to the next worker.
		if s.worker.reconcile(); ctx.Err() != nil {
			return writer.Topic{}, ctx.Err()
		}
		if err == nil && topic.ID != s.worker.id { // the new topic's configs are not this worker's
			err = errors.New("the topic has been recreated")
		}
		if err == nil || time.Now().After(deadline) || !manage.Sleep(ctx, metadataInterval) {
			return topic, err
		}
	}
}

// schemas implements rows.Registry for the keys or the values of a session's topic.
type schemas struct {
	*session
	ofKeys bool
}

// Resolve implements rows.Registry.
func (s schemas) Resolve(_ context.Context, frame schema.Frame) (int32, schema.Parsed, error) {
	w := s.worker
	resolve, strategy := w.schemas.ResolveValue, w.subjects.Value
	if s.ofKeys {
		resolve, strategy = w.schemas.ResolveKey, w.subjects.Key
	}
	for {
		id, parsed, err := resolve(w.topic, strategy, frame)
		if err == nil {
			return id, parsed, nil
		}
		if s.caughtUp {
			return 0, nil, fmt.Errorf("%w: %w", rows.ErrBadSchema, err)
		}
		if err := s.catchUp(); err != nil {
			return 0, nil, err
		}
	}
}

// latestID catches up first, so that a record never gets an older schema than was registered before it.
func (s *session) latestID(_ context.Context, isKey bool) (int32, error) {
	if err := s.catchUp(); err != nil {
		return 0, err
	}
	w, strategy := s.worker, s.worker.subjects.Value
	if isKey {
		strategy = w.subjects.Key
	}
	id, err := w.schemas.LatestID(w.topic, strategy, isKey)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", rows.ErrBadSchema, err)
	}
	return id, nil
}

func (s *session) catchUp() error {
	defer s.yield()()
	err := s.worker.schemas.CatchUp()
	if s.caughtUp = err == nil; !s.caughtUp {
		return fmt.Errorf("the schema registry is unavailable: %w", err)
	}
	return nil
}
