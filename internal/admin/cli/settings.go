package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/security"
	"odradek/internal/base/input/quantity"
)

// clientConfig is what -X sets.
type clientConfig struct {
	client      clientlib.Config
	producer    clientlib.ProducerConfig
	consumer    clientlib.ConsumerConfig
	group       clientlib.GroupConfig // its times and instance id
	askPassword func(user string) (security.Secret, error)

	passwordFile bool              // --password-file was given
	security     map[string]string // what the keys of security were given, under Java's names
}

// within sets the times that --timeout stands for, as far as -X does not say them: how long a record may wait for its topic; and where it was given, how long a broker may take to answer,
// and a record to be acknowledged. Else those are Kafka's: what is sent is not to be lost because a broker restarts.
func (c *clientConfig) within(timeout time.Duration, given bool) {
	p := &c.producer
	p.DeliveryFollowsProgress = p.DeliveryTimeout == 0 // delivery.timeout.ms is a fixed limit, as in Kafka
	if timeout <= 0 {
		return
	}
	p.TopicTimeout = timeout
	if !given {
		return
	}
	if p.DeliveryTimeout == 0 {
		p.DeliveryTimeout = timeout
	}
	if r := &c.client.Connection.RequestTimeout; *r == 0 {
		*r = min(timeout, defaultAnswerTime)
	}
}

// defaultAnswerTime is request.timeout.ms where nothing is said.
const defaultAnswerTime = 30 * time.Second

// answerTime is how long a broker may take to answer a request.
func (c *clientConfig) answerTime() time.Duration {
	if t := c.client.Connection.RequestTimeout; t > 0 {
		return t
	}
	return defaultAnswerTime
}

// setting is one key of a client's configuration, under Kafka's name.
type setting struct {
	key, doc string
	set      func(c *clientConfig, value string) error
}

// millis sets a time given in milliseconds. 0 becomes the shortest valid time, because a zero field
// selects the default.
func millis(field func(c *clientConfig) *time.Duration) func(c *clientConfig, value string) error {
	return millisOr(time.Millisecond, field)
}

// noWait is the value of a waiting time that the user set to 0.
const noWait = -1

// millisOr is millis with another replacement for 0.
func millisOr(zero time.Duration, field func(c *clientConfig) *time.Duration) func(*clientConfig, string) error {
	return func(c *clientConfig, value string) error {
		n, err := strconv.ParseUint(value, 10, 40)
		*field(c) = cmp.Or(time.Duration(n)*time.Millisecond, zero)
		return err
	}
}

func whole[N int | int32 | int64](field func(c *clientConfig) *N) func(c *clientConfig, value string) error {
	return func(c *clientConfig, value string) error {
		n, err := strconv.ParseUint(value, 10, 31)
		*field(c) = N(n)
		return err
	}
}

func choice[V any](field func(c *clientConfig) *V, names []string, values []V) func(c *clientConfig, value string) error {
	return func(c *clientConfig, value string) error {
		i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, strings.TrimSpace(value)) })
		if i < 0 {
			return fmt.Errorf("expected one of %s", strings.Join(names, ", "))
		}
		*field(c) = values[i]
		return nil
	}
}

func text(field func(c *clientConfig) *string) func(c *clientConfig, value string) error {
	return func(c *clientConfig, value string) error { *field(c) = value; return nil }
}

var codecs = []string{"none", "gzip", "snappy", "lz4", "zstd"}

var settings = sortedSettings([]setting{
	{"acks", "acknowledgements that the producer waits for: all, 1 or 0",
		choice(func(c *clientConfig) *proto.Acks { return &c.producer.Acks }, []string{"all", "-1", "1", "0"},
			[]proto.Acks{proto.AcksAll, proto.AcksAll, proto.AcksLeader, proto.AcksNone})},
	{"auto.commit.interval.ms", "interval between automatic offset commits, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.group.AutoCommit })},
	{"auto.offset.reset", "where the consumer starts if it has no committed offset or the offset is out of range: " +
		"earliest, latest or none",
		choice(func(c *clientConfig) *proto.Reset { return &c.consumer.Reset }, []string{"earliest", "latest", "none"},
			[]proto.Reset{proto.ResetEarliest, proto.ResetLatest, proto.ResetNone})},
	{"batch.size", "maximum uncompressed size of a batch, in bytes",
		whole(func(c *clientConfig) *int { return &c.producer.BatchSize })},
	{"buffer.memory", "maximum size of the records waiting to be sent, in bytes",
		whole(func(c *clientConfig) *int64 { return &c.producer.BufferMemory })},
	{"client.id", "client ID that the brokers use in logs and quotas",
		text(func(c *clientConfig) *string { return &c.client.ClientID })},
	{"client.rack", "rack of the client, for fetching from the nearest replica",
		text(func(c *clientConfig) *string { return &c.consumer.Rack })},
	{"compression.type", "compression codec: " + strings.Join(codecs, ", "),
		choice(func(c *clientConfig) *record.CodecID { return &c.producer.Compression }, codecs,
			[]record.CodecID{0, 1, 2, 3, 4})},
	{"connections.max.idle.ms", "time after which the client closes an idle connection, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.ConnectionIdle })},
	{"default.api.timeout.ms", "time limit for a request including its retries, in milliseconds; same as --timeout",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Timeout })},
	{"delivery.timeout.ms", "time limit for delivering a record including retries, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.producer.DeliveryTimeout })},
	{"enable.idempotence", "whether the producer is idempotent: true or false",
		choice(func(c *clientConfig) *bool { return &c.producer.NotIdempotent }, []string{"true", "false"},
			[]bool{false, true})},
	{"fetch.max.bytes", "maximum size of a fetch response, in bytes",
		whole(func(c *clientConfig) *int32 { return &c.consumer.MaxBytes })},
	{"fetch.max.wait.ms", "maximum time that a broker waits for fetch.min.bytes of data, in milliseconds",
		millisOr(noWait, func(c *clientConfig) *time.Duration { return &c.consumer.MaxWait })},
	{"fetch.min.bytes", "minimum size of a fetch response, in bytes",
		whole(func(c *clientConfig) *int32 { return &c.consumer.MinBytes })},
	{"group.instance.id", "instance ID for static group membership",
		text(func(c *clientConfig) *string { return &c.group.InstanceID })},
	{"group.protocol", "group protocol: classic, or consumer for server-side assignment",
		choice(func(c *clientConfig) *clientlib.GroupProtocol { return &c.group.Protocol },
			[]string{"classic", "consumer"}, []clientlib.GroupProtocol{clientlib.Classic, clientlib.NextGen})},
	{"group.remote.assignor", "server-side assignor for group.protocol=consumer: uniform or range",
		text(func(c *clientConfig) *string { return &c.group.ServerAssignor })},
	{"heartbeat.interval.ms", "interval between heartbeats to the group coordinator, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.group.HeartbeatInterval })},
	{"isolation.level", "visibility of transactional records: read_uncommitted or read_committed",
		choice(func(c *clientConfig) *bool { return &c.consumer.ReadCommitted },
			[]string{"read_uncommitted", "read_committed"}, []bool{false, true})},
	{"linger.ms", "time that the producer waits for more records before it sends a batch, in milliseconds",
		millisOr(noWait, func(c *clientConfig) *time.Duration { return &c.producer.Linger })},
	{"max.in.flight.requests.per.connection", "maximum number of unacknowledged produce requests per connection",
		whole(func(c *clientConfig) *int { return &c.producer.InFlight })},
	{"max.partition.fetch.bytes", "maximum size of one partition's data in a fetch response, in bytes",
		whole(func(c *clientConfig) *int32 { return &c.consumer.PartitionMaxBytes })},
	{"max.poll.interval.ms", "maximum time between polls before the consumer leaves its group, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.group.MaxPollInterval })},
	{"max.request.size", "maximum size of a produce request, and therefore of a record, in bytes",
		whole(func(c *clientConfig) *int { return &c.producer.MaxRequestSize })},
	{"metadata.max.age.ms", "interval between metadata refreshes",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.MetadataMaxAge })},
	{"partitioner.class", "partitioner for records without a key: round-robin or sticky",
		choice(func(c *clientConfig) *proto.Partitioner { return &c.producer.Partitioner },
			[]string{"round-robin", "sticky"}, []proto.Partitioner{proto.RoundRobin, proto.Sticky})},
	{"reconnect.backoff.max.ms", "maximum delay between attempts to reconnect to a broker, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.ReconnectBackoffMax })},
	{"reconnect.backoff.ms", "initial delay between attempts to reconnect to a broker, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.ReconnectBackoff })},
	{"request.timeout.ms", "maximum time to wait for a response from a broker, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.RequestTimeout })},
	{"retry.backoff.max.ms", "maximum delay between retries of a request, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.RetryBackoffMax })},
	{"retry.backoff.ms", "initial delay between retries of a request, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.RetryBackoff })},
	{"session.timeout.ms",
		"time without heartbeats after which the coordinator removes the consumer from its group, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.group.SessionTimeout })},
	{"socket.connection.setup.timeout.ms", "time limit for establishing a connection to a broker, in milliseconds",
		millis(func(c *clientConfig) *time.Duration { return &c.client.Connection.ConnectTimeout })},
}, securitySettings(), registrySettings())

func findSetting(key string) (int, bool) {
	return slices.BinarySearchFunc(settings, key, func(s setting, key string) int { return strings.Compare(s.key, key) })
}

// parseSettings reads -X key=value.
func parseSettings(given []givenSetting) (*clientConfig, error) {
	c := &clientConfig{security: map[string]string{}}
	for _, g := range given {
		key, value, ok := strings.Cut(g.text, "=")
		if !ok {
			return nil, usagef("invalid -X %s: expected key=value", config.Legible(g.text))
		}
		i, found := findSetting(key)
		if !found {
			return nil, usagef("-X %s: no such key; the closest match is %s, and -X help lists all keys", key,
				nearestKey(key))
		}
		if k := keyForDisplay(key); k.Type != config.Password {
			value = config.Unquoted(k, value)
		}
		plain, err := quantity.Property(key, value)
		if err == nil {
			err = settings[i].set(c, plain)
		}
		if err != nil {
			return nil, g.invalid(redactedSetting(key, value), err)
		}
	}
	return c, nil
}

func nearestKey(key string) string {
	var names []string
	for _, s := range settings {
		names = append(names, s.key)
	}
	return config.Nearest(key, names)
}

func printKeys(out io.Writer) error {
	var lines [][]string
	for _, s := range settings {
		lines = append(lines, []string{s.key, s.doc})
	}
	return rows(out, []string{"KEY", "DESCRIPTION"}, lines)
}
