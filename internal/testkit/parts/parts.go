// Package parts builds the lower-layer components of a node's core, for tests of the layers above. The node leads one
// partition of topic a, which has three records.
package parts

import (
	"testing"

	"odradek/core/base/prng"
	"odradek/core/cluster/joining"
	"odradek/core/cluster/lifecycle"
	"odradek/core/cluster/metadata"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// Parts holds the components below the log layer, and the inputs for opening the first log.
type Parts struct {
	*env.Env
	Dirs      *logdir.Dirs
	Metadata  *metadata.Log
	Lifecycle *lifecycle.Lifecycle
	Topic     *image.Topic
	ID        stream.ID        // the partition's log
	Log       *contract.Opened // the result of log recovery
	Assigned  partition.Assignment
}

// New returns the components after boot and registration.
func New(t testing.TB) *Parts {
	t.Helper()
	cfg, err := config.ParseNode([]config.Entry{{Key: "listeners", Value: "PLAINTEXT://h:9092"}})
	if err != nil {
		t.Fatal(err)
	}
	home, topic := record.UUID{15: 200}, record.UUID{1, 15: 1}
	img, err := image.Empty().Replay([]image.Record{
		&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest},
		&image.RegisterBrokerRecord{BrokerID: 1, IncarnationID: record.UUID{1}, BrokerEpoch: 1,
			LogDirs:   []record.UUID{home},
			EndPoints: []image.Endpoint{{Name: cfg.InterBroker, Host: "h", Port: 9092}}},
		&image.TopicRecord{Name: "a", ID: topic},
		&image.PartitionRecord{TopicID: topic, Replicas: []record.NodeID{1}, Isr: []record.NodeID{1}, Leader: 1,
			Directories: []record.UUID{home}},
	}, image.At{Offset: 9})
	if err != nil {
		t.Fatal(err)
	}
	e := &env.Env{Config: cfg, Node: cfg, ClusterID: "c", Self: 1, Incarnation: record.UUID{1},
		Random:  prng.New([32]byte{}),
		Effects: &contract.Effects{}, Committed: img, Stage: env.StageReady}
	p := &Parts{Env: e, Dirs: logdir.New(e)}
	j := joining.New(e)
	p.Metadata = metadata.New(e, p.Dirs, j)
	p.Lifecycle = lifecycle.New(e, p.Dirs, j, p.Metadata)
	dirs := []contract.Dir{{ID: home, Free: 1 << 30}}
	p.Dirs.Boot(dirs, nil)
	p.Metadata.Boot(&contract.Boot{NodeID: 1, Dirs: dirs})
	p.Lifecycle.RegisteredAs(1)
	p.Topic, _ = img.TopicByID(topic)
	p.ID.Topic = topic
	p.Log = &contract.Opened{Topic: "a", LogEnd: 3, Durable: 3, HighWatermark: 3,
		Segments: []stream.Segment{{Size: 100}}, Epochs: []stream.EpochStart{{}}}
	p.Assigned = partition.Assignment{Leader: 1, Replicas: []record.NodeID{1}, ISR: []record.NodeID{1}}
	e.Effects = &contract.Effects{}
	return p
}
