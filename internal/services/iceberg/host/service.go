// Package host runs the Iceberg writers of a broker, reports the tables' offsets to its core, and serves ManageIceberg
// (design record 109). Start reading at Lake.Start.
package host

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/icebergmsg"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/base/trouble"
	"odradek/internal/services/iceberg/lake"
	"odradek/internal/services/iceberg/manage"
	"odradek/internal/services/registry/validation"
	"odradek/net/codec"
	"odradek/node/runtime"
)

const (
	metadataInterval = 100 * time.Millisecond
	spaceInterval    = 2 * time.Second
	// stopTimeout bounds the wait for writers at shutdown, because a hung file system ignores cancellation.
	stopTimeout = time.Second
)

// Lake holds the store and the catalog of a broker.
type Lake struct {
	lake *lake.Lake
	cfg  config.Iceberg
}

// Open validates the settings, except for the catalog file. It makes no request.
func Open(node *config.Node) (*Lake, error) {
	cfg := node.Iceberg
	opened, err := lake.Open(lake.Options{URL: cfg.URL, CatalogFile: cfg.CatalogFile, TierURL: node.Tier.URL,
		Timeout: time.Duration(node.Tier.TimeoutMs) * time.Millisecond})
	return &Lake{opened, cfg}, err
}

// Check tests the store and the catalog with a commit to a temporary table.
func (l *Lake) Check(ctx context.Context) error { return l.lake.Check(ctx, l.cfg.Namespace) }

// service is the running feature on one broker.
type service struct {
	*Lake
	broker   *runtime.Node
	self     record.NodeID
	client   *clientlib.Client
	schemas  *validation.Validator
	log      *slog.Logger
	slots    slots
	codec    codec.Codec
	running  sync.WaitGroup
	lifetime context.Context // ends at shutdown

	mu       sync.Mutex         // guards the following fields and the workers' reports, and is never held during I/O
	applied  *image.Image       // the metadata that workers reflects
	workers  map[string]*worker // by topic, for all tables of the cluster
	jobs     map[int64]*job
	fullDirs []string
	// lastSuccess is the end of the latest turn that left a table running.
	lastSuccess time.Time
}

// nowMs is the clock of the tables and their status. Other engines reject snapshots from a wrong clock.
func (s *service) nowMs() int64 { return s.broker.ClusterTime().UnixMilli() }

// Start starts the service on a broker. It does not wait for the store or the catalog.
func (l *Lake) Start(broker *runtime.Node, log *slog.Logger) (metrics prometheus.Collector, stop func(), err error) {
	endpoint, ok := broker.BrokerEndpoint()
	if !ok {
		return nil, nil, runtime.ErrNoOwnCredentials
	}
	client, err := clientlib.New(clientlib.Config{Bootstrap: endpoint.Address, Login: endpoint.Login,
		Dial: endpoint.Dial, ClientID: icebergmsg.ClientID, Connection: clientlib.ConnectionConfig{FrameMax: 1 << 30}})
	if err != nil {
		return nil, nil, err
	}
	s := &service{Lake: l, broker: broker, self: broker.Config().NodeID, client: client, log: log, slots: newSlots(),
		schemas: new(validation.Validator), workers: map[string]*worker{}, jobs: map[int64]*job{}}
	if schemas, ok := broker.Schemas().(*validation.Validator); ok {
		s.schemas = schemas
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.lifetime = ctx
	s.running.Go(func() {
		for s.reconcile(); manage.Sleep(ctx, metadataInterval); {
			s.reconcile()
		}
	})
	s.running.Go(func() { s.watchSpace(ctx) })
	s.running.Go(s.checkCatalogFile)
	broker.SetTables(s)
	return newCollector(s), func() {
		s.mu.Lock() // no worker starts after this
		cancel()
		s.mu.Unlock()
		client.Close()
		waiting, stopped := context.WithTimeout(context.Background(), stopTimeout)
		go func() {
			s.running.Wait()
			stopped()
		}()
		<-waiting.Done()
	}, nil
}

// checkCatalogFile reports an invalid file at the start, even if no table exists yet.
func (s *service) checkCatalogFile() {
	if s.lake.REST == nil {
		return
	}
	if err := s.lake.REST.CheckFile(); err != nil {
		s.log.Warn("iceberg-catalog-invalid", "reason", err.Error())
	}
}

// assignment is what the metadata specifies for one table. A change replaces the table's worker.
type assignment struct {
	config.IcebergTable
	topic     string
	id        record.UUID
	subjects  record.SchemaPolicy // the strategies for keys and values
	compacted bool
	leader    record.NodeID // of partition 0
	waitsFor  string        // why no broker writes the table yet, or ""
}

func assignments(node *config.Node, img *image.Image) map[string]assignment {
	all := map[string]assignment{}
	for t := range img.Topics() {
		if _, hasMode := img.ConfigValue(image.ResourceTopic, t.Name, config.IcebergModeKey); !hasMode {
			continue
		}
		entries := config.Entries(img, image.ResourceTopic, t.Name)
		table := config.IcebergTableOf(t.Name, entries)
		if table.Name == "" || len(t.Partitions) == 0 {
			continue
		}
		// The subject name strategies apply to a table even if the topic does not validate schemas.
		cfg, _ := config.StoredTopic(node, append(entries,
			config.Entry{Key: "confluent.key.schema.validation", Value: "true"},
			config.Entry{Key: "confluent.value.schema.validation", Value: "true"}))
		a := assignment{IcebergTable: table, topic: t.Name, id: t.ID, subjects: cfg.Policy.Schemas,
			compacted: cfg.Compacted, leader: t.Partitions[0].Leader}
		if img.Mirrored(t.ID).ReadOnly() {
			a.waitsFor = "the topic is a read-only copy, so its writer starts after the mirror's promotion or failover"
		} else if img.Restoring(t.ID) != nil {
			a.waitsFor = "the writer starts when the topic is restored"
		}
		all[t.Name] = a
	}
	return all
}

// reconcile starts and stops workers. It does not wait for a worker to end, because competing writers are safe.
func (s *service) reconcile() {
	s.mu.Lock()
	defer s.mu.Unlock()
	img := s.broker.Image()
	if img == s.applied || s.lifetime.Err() != nil {
		return
	}
	s.applied = img
	wanted := assignments(s.broker.Config().At(img), img)
	for topic, w := range s.workers {
		if w.assignment != wanted[topic] {
			w.cancel()
			delete(s.workers, topic)
		}
	}
	for topic, a := range wanted {
		if s.workers[topic] == nil {
			s.workers[topic] = s.startWorker(s.lifetime, a)
		}
	}
}

func (s *service) watchSpace(ctx context.Context) {
	for manage.Sleep(ctx, spaceInterval) {
		var full []string
		for _, space := range s.broker.Spaces() {
			if space.EndsTableHold() {
				full = append(full, space.Path)
			}
		}
		s.mu.Lock()
		s.fullDirs = full
		s.mu.Unlock()
	}
}

// sortedWorkers requires s.mu.
func (s *service) sortedWorkers() []*worker {
	return slices.SortedFunc(maps.Values(s.workers),
		func(a, b *worker) int { return strings.Compare(a.topic, b.topic) })
}

// Troubles implements runtime.Tables.
func (s *service) Troubles() (list []trouble.Trouble) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.sortedWorkers() {
		switch {
		case w.status.State == manage.Stopped:
			list = append(list, trouble.TableStopped(w.topic, w.status.Reason))
		case w.status.State == manage.Failing:
			list = append(list, trouble.TableFailing(int32(s.self), w.topic, w.status.Reason))
		case w.holdFailure != "" && !w.writes():
			list = append(list, trouble.TableFailing(int32(s.self), w.topic, w.holdFailure))
		case w.hasOnlyBadRecords():
			list = append(list, trouble.TableRecordsBad(w.topic, w.badRun))
		}
	}
	for _, path := range s.fullDirs {
		if len(s.workers) > 0 {
			list = append(list, trouble.TableHoldEnded(int32(s.self), path))
		}
	}
	return list
}
