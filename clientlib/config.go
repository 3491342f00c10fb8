package clientlib

import (
	"errors"
	"fmt"
	"time"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/record"
)

// ConnectionConfig configures a client's connections and retries. A zero field selects the default
// in brackets. Durations must be at least one millisecond.
type ConnectionConfig struct {
	RequestTimeout      time.Duration // how long a broker may take to respond [30 s]
	ConnectTimeout      time.Duration // how long it may take to connect and authenticate [10 s]
	ReconnectBackoff    time.Duration // the first delay before a reconnect, doubled after each failure [50 ms]
	ReconnectBackoffMax time.Duration // the longest delay before a reconnect [1 s]
	RetryBackoff        time.Duration // the first delay before a retry, doubled after each failure [100 ms]
	RetryBackoffMax     time.Duration // the longest delay before a retry [1 s]
	MetadataMaxAge      time.Duration // the interval between metadata refreshes [5 min]
	ConnectionIdle      time.Duration // the time after which an idle connection is closed [9 min]

	FrameMax    int               // the size limit of a response in bytes [128 MiB]
	Operations  int               // the limit of concurrent admin requests [1000]
	MaxVersions map[api.Key]int16 // the highest version to send of a request [the highest that both sides support]
}

// ProducerConfig configures a Producer. A zero field selects the default in brackets. Durations must
// be at least one millisecond.
type ProducerConfig struct {
	Acks           proto.Acks        // acks [all]
	NotIdempotent  bool              // a retry may write a record twice; implied by Acks other than all
	BatchSize      int               // batch.size, in uncompressed bytes [16384]
	BufferMemory   int64             // buffer.memory: the limit of undelivered bytes [32 MiB]
	MaxRequestSize int               // max.request.size, which also limits the size of a record [1 MiB]
	InFlight       int               // max.in.flight.requests.per.connection; at most 5 with idempotence [5]
	Compression    record.CodecID    // compression.type [none]
	Level          int               // the compression level [the codec's default]
	Partitioner    proto.Partitioner // distributes records without a key [RoundRobin]
	FirstSequence  int32             // the first sequence number of a new producer ID [0]
	CreateTopics   bool              // lets the broker create missing topics, if it allows that

	Linger          time.Duration // how long a batch waits for more records [5 ms]; negative: no wait
	DeliveryTimeout time.Duration // the time limit for a record, including retries [2 min]
	TopicTimeout    time.Duration // how long a record waits for its topic to exist [DeliveryTimeout]
	AckTimeout      time.Duration // how long the broker waits for replicas [ConnectionConfig.RequestTimeout]

	TransactionalID    string        // transactional.id; implies Acks all and idempotence
	TransactionTimeout time.Duration // the time after which the coordinator aborts a transaction [1 min]
	KeepsEpoch         bool          // keeps the epoch after an abort with transaction.version below 2, as Java does

	// DeliveryFollowsProgress restarts DeliveryTimeout while the partition's leader receives, acknowledges or throttles
	// records. A slow link or a quota then fails no record.
	DeliveryFollowsProgress bool
}

// ConsumerConfig configures how a Consumer or a Group fetches records. A zero field selects the
// default in brackets.
type ConsumerConfig struct {
	MinBytes          int32         // fetch.min.bytes [1]
	MaxBytes          int32         // fetch.max.bytes [50 MiB]
	PartitionMaxBytes int32         // max.partition.fetch.bytes [1 MiB]
	MaxWait           time.Duration // how long a broker waits for MinBytes, at least 1 ms [500 ms]; negative: no wait
	Reset             proto.Reset   // auto.offset.reset [latest]
	ReadCommitted     bool          // isolation.level=read_committed
	NoSessions        bool          // disables fetch sessions (KIP-227)
	Rack              string        // client.rack
}

// durations converts the durations of a configuration to nanoseconds and collects their errors.
type durations struct {
	config string
	errs   []error
}

// check rejects a value that lacks its unit.
func (d *durations) check(field string, nanoseconds int64) {
	d.errs = append(d.errs, proto.CheckDuration(d.config+"."+field, nanoseconds))
}

// signed converts a duration for which a negative value has a meaning.
func (d *durations) signed(field string, value time.Duration) int64 {
	d.check(field, int64(value))
	return int64(value)
}

// positive converts a duration that must not be negative.
func (d *durations) positive(field string, value time.Duration) int64 {
	if value < 0 {
		d.errs = append(d.errs, &proto.Error{Op: d.config + "." + field, Partition: -1,
			Cause: fmt.Errorf("%w: %v is negative", proto.ErrInvalidDuration, value), Hint: "use 0 for the default"})
	}
	return d.signed(field, value)
}

func (d *durations) err() error { return errors.Join(d.errs...) }

// protocol returns the settings of the client's state machine.
func (cfg *Config) protocol() (proto.Config, error) {
	d := durations{config: "Config"}
	d.check("Timeout", int64(cfg.Timeout))
	c := &cfg.Connection
	out := proto.Config{
		RequestTimeout:      d.positive("Connection.RequestTimeout", c.RequestTimeout),
		ConnectTimeout:      d.positive("Connection.ConnectTimeout", c.ConnectTimeout),
		ReconnectBackoff:    d.positive("Connection.ReconnectBackoff", c.ReconnectBackoff),
		ReconnectBackoffMax: d.positive("Connection.ReconnectBackoffMax", c.ReconnectBackoffMax),
		RetryBackoff:        d.positive("Connection.RetryBackoff", c.RetryBackoff),
		RetryBackoffMax:     d.positive("Connection.RetryBackoffMax", c.RetryBackoffMax),
		MetadataMaxAge:      d.positive("Connection.MetadataMaxAge", c.MetadataMaxAge),
		ConnectionIdle:      d.positive("Connection.ConnectionIdle", c.ConnectionIdle),
		FrameMax:            c.FrameMax, Operations: c.Operations, MaxVersions: c.MaxVersions,
	}
	return out, d.err()
}

func (cfg *ProducerConfig) protocol() (proto.ProducerConfig, error) {
	d := durations{config: "ProducerConfig"}
	out := proto.ProducerConfig{
		Acks: cfg.Acks, NotIdempotent: cfg.NotIdempotent, BatchSize: cfg.BatchSize, BufferMemory: cfg.BufferMemory,
		MaxRequestSize: cfg.MaxRequestSize, InFlight: cfg.InFlight, Compression: cfg.Compression, Level: cfg.Level,
		Partitioner: cfg.Partitioner, FirstSequence: cfg.FirstSequence, CreateTopics: cfg.CreateTopics,
		TransactionalID: cfg.TransactionalID, KeepsEpoch: cfg.KeepsEpoch,
		DeliveryFollowsProgress: cfg.DeliveryFollowsProgress,

		Linger:             d.signed("Linger", cfg.Linger),
		DeliveryTimeout:    d.positive("DeliveryTimeout", cfg.DeliveryTimeout),
		TopicTimeout:       d.positive("TopicTimeout", cfg.TopicTimeout),
		AckTimeout:         d.positive("AckTimeout", cfg.AckTimeout),
		TransactionTimeout: d.positive("TransactionTimeout", cfg.TransactionTimeout),
	}
	return out, d.err()
}

func (cfg *ConsumerConfig) protocol() (proto.ConsumerConfig, error) {
	d := durations{config: "ConsumerConfig"}
	out := proto.ConsumerConfig{MinBytes: cfg.MinBytes, MaxBytes: cfg.MaxBytes,
		PartitionMaxBytes: cfg.PartitionMaxBytes, MaxWait: d.signed("MaxWait", cfg.MaxWait), Reset: cfg.Reset,
		ReadCommitted: cfg.ReadCommitted, NoSessions: cfg.NoSessions, Rack: cfg.Rack}
	if out.MaxWait < 0 {
		out.MaxWait = 1 // sent as 0 ms; 0 would select the default
	}
	return out, d.err()
}

// consumer returns the settings of a group's consumer, and checks the group's timeouts.
func (cfg *GroupConfig) consumer() (proto.ConsumerConfig, error) {
	d := durations{config: "GroupConfig"}
	d.check("SessionTimeout", int64(cfg.SessionTimeout))
	d.check("MaxPollInterval", int64(cfg.MaxPollInterval))
	out, err := cfg.Fetch.protocol()
	return out, errors.Join(d.err(), err)
}
