// Package plan decides what a restore creates: the requests for the controller, and the offsets to commit. It is pure,
// so the command and the simulator share it. See design record 72.
package plan

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/points"
)

// Options select and adapt what is restored. The zero value restores the whole cluster.
type Options struct {
	Topics  []Selection // if empty, restore all topics, their offsets and the cluster's settings
	Offsets bool        // with Topics: also restore the committed offsets of these topics

	ReplicationFactor int16          // 0 keeps the source's value, limited to Brokers
	Brokers           int            // the number of brokers in the target; 0 if unknown
	Configs           []config.Entry // override the configs of each topic
	NoTables          bool           // a broker of the target cannot write Iceberg tables

	SecurityOnly bool // restore only the SCRAM users, ACLs and quotas
	// AllowLoss accepts a damaged catalog and damage in the coordinators' topics. For the other topics, see Survey.
	AllowLoss bool

	Codec record.Codec // needed only if the coordinators' topics are compressed
}

// Selection is a topic of the restore point, and the name that it gets in the target cluster.
type Selection struct{ From, To string }

// Errors of Build.
var (
	ErrNoTopic = errors.New("the restore point has no topic")
	ErrOptions = errors.New("invalid topic selection")
)

// Plan describes the topics, settings and committed offsets that a restore creates.
type Plan struct {
	Topics         []Topic // by name
	Settings       []image.Record
	NextProducerID record.ProducerID
	Groups         []Group // by ID
	Warnings       []string
	Lost           []Loss // by topic, partition and offset

	undecided error // why the outcome of a transaction that was open at the restore point may be unknown
}

// Topic is a topic to create.
type Topic struct {
	tiermsg.RestoreTopic
	From     string      // the topic's name in the restore point
	Streams  []stream.ID // the partitions of the restore point that the topic is read from
	Bytes    int64       // an estimate of the size of one replica, including Borrowed
	Borrowed int64       // the bytes that stay in the source backup until the brokers have copied them
}

// Group holds the offsets to commit for a consumer group, by topic and partition. They have no leader epoch, because
// restored records get new ones.
type Group struct {
	ID      string
	Offsets []Offset
}

// Offset is a committed offset. Topic is the name in the target.
type Offset struct {
	Topic     string
	Partition int32
	Offset    int64
	Metadata  string
}

// Build reads the catalog of a restore point and its coordinators' topics, and returns the plan.
func Build(ctx context.Context, point *points.Point, o Options) (*Plan, error) {
	b := &builder{point: point, logs: point, options: &o}
	var err error
	if b.catalog, err = point.Catalog(ctx); points.IsDamaged(err) && o.AllowLoss && !o.SecurityOnly {
		err = b.recoverCatalog(ctx, err)
	}
	if err != nil {
		return nil, err
	}
	return b.build(ctx)
}

func (b *builder) recoverCatalog(ctx context.Context, cause error) (err error) {
	if b.catalog, err = b.point.RecoverCatalog(ctx); err != nil {
		return err
	}
	b.warn("%v; topics get their names and configurations from other restore points, and no users, ACLs, quotas or "+
		"defaults are restored: restore the first three from another point with --security-only", cause)
	for t := range b.catalog.Topics() {
		if t.Name == points.RecoveredPrefix+t.ID.String() {
			b.warn("no catalog has the topic with ID %s, so its name is %s", t.ID, t.Name)
			if _, known := b.catalog.Topic(config.TransactionsTopic); !known {
				b.undecided = fmt.Errorf("the outcome of their transaction is unknown: %w", cause)
			}
		}
	}
	return nil
}

func (b *builder) build(ctx context.Context) (*Plan, error) {
	o := b.options
	if o.SecurityOnly {
		b.addSecurity()
		return &b.Plan, nil
	}
	selected, err := selectTopics(b.catalog, o.Topics)
	if err != nil {
		return nil, err
	}
	b.NextProducerID = b.catalog.NextProducerID()
	if err := b.replayTransactions(ctx); err != nil {
		return nil, err
	}
	for _, s := range selected {
		if err := b.addTopic(s); err != nil {
			return nil, err
		}
	}
	b.warnOfReducedReplication()
	whole := len(o.Topics) == 0
	if whole {
		b.addSettings()
	}
	if whole || o.Offsets {
		err = b.replayOffsets(ctx)
	}
	if err != nil {
		return nil, err
	}
	b.Lost = MergeLosses(b.Lost)
	return &b.Plan, nil
}

// pointPartitions gives access to the partitions of a restore point.
type pointPartitions interface {
	Partition(stream.ID) (points.Partition, bool)
	Read(context.Context, stream.ID, record.Offset, []record.ProducerID) ([]byte, record.Offset, error)
}

type builder struct {
	Plan
	point   *points.Point
	logs    pointPartitions
	catalog *image.Image
	options *Options

	// By topic, the producers whose transactions the coordinator decided to commit.
	committed map[string][]record.ProducerID
	reduced   []string // topics that get fewer replicas than they had
}

func (b *builder) warn(format string, args ...any) {
	b.Warnings = append(b.Warnings, fmt.Sprintf(format, args...))
}

func (b *builder) addSecurity() {
	for r := range b.catalog.Records() {
		if _, isConfig := r.(*image.ConfigRecord); tiermsg.IsSetting(r) && !isConfig {
			b.Settings = append(b.Settings, r)
		}
	}
	b.arrangeACLs()
}

func (b *builder) addSettings() {
	for r := range b.catalog.Records() {
		if tiermsg.IsSetting(r) {
			b.Settings = append(b.Settings, r)
		}
	}
	b.arrangeACLs()
	if _, ok := b.catalog.Topic(config.ShareStateTopic); ok {
		b.warn("the progress of share groups is not restored: set their start offsets with odradek group reset-offsets")
	}
}

// Requests returns the requests that create the settings and then the topics, in this order. They share the plan's
// slices.
func (p *Plan) Requests() (list []*tiermsg.RestoreBackupRequest) {
	// The controller counts a setting as one record regardless of its size, so keep well below its limit of records per
	// request.
	const settingsPerRequest = 100
	next := func() *tiermsg.RestoreBackupRequest {
		list = append(list, &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreCreate,
			NextProducerID: p.NextProducerID})
		return list[len(list)-1]
	}
	for settings := range slices.Chunk(p.Settings, settingsPerRequest) {
		next().Settings = settings
	}
	var req *tiermsg.RestoreBackupRequest
	weight := 0
	for i := range p.Topics {
		t := &p.Topics[i].RestoreTopic
		if weight += t.Weight(); req == nil || weight > tiermsg.MaxRestoreWeight {
			req, weight = next(), t.Weight()
		}
		req.Topics = append(req.Topics, *t)
	}
	return list
}

// Finish returns the request that makes the restored topics available. Their IDs are in the responses to Requests.
func Finish(topics []record.UUID) *tiermsg.RestoreBackupRequest {
	return &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreFinish, Finish: topics}
}
