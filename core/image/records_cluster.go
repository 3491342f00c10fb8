package image

import (
	"odradek/core/base/coder"
	"odradek/core/record"
)

// Endpoint is a listener of a broker or controller.
type Endpoint struct {
	Name             string
	Host             string
	Port             uint16
	SecurityProtocol int16 // 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL
}

func (e *Endpoint) code(c *coder.Coder) {
	c.String(&e.Name)
	c.String(&e.Host)
	c.Uint16(&e.Port)
	c.Int16(&e.SecurityProtocol)
	c.End()
}

// FeatureRange is a range of levels of a feature that a node can run.
type FeatureRange struct {
	Name     string
	Min, Max int16
}

func (f *FeatureRange) code(c *coder.Coder) {
	c.String(&f.Name)
	c.Int16(&f.Min)
	c.Int16(&f.Max)
	c.End()
}

func codeEndpoint(c *coder.Coder, e *Endpoint)    { e.code(c) }
func codeFeature(c *coder.Coder, f *FeatureRange) { f.code(c) }

// RegisterBrokerRecord registers an incarnation of a broker.
type RegisterBrokerRecord struct {
	BrokerID             record.NodeID
	IsMigratingZkBroker  bool // versions 2+; always false in 4.x
	IncarnationID        record.UUID
	BrokerEpoch          int64
	EndPoints            []Endpoint
	Features             []FeatureRange
	Rack                 *string
	Fenced               bool          // default true
	InControlledShutdown bool          // versions 1+
	LogDirs              []record.UUID // versions 3+
	CordonedLogDirs      []record.UUID // versions 4+: directories that take no new partition; nil: null, the broker has not said yet
}

// Type returns TypeRegisterBroker.
func (*RegisterBrokerRecord) Type() Type { return TypeRegisterBroker }

func (r *RegisterBrokerRecord) code(c *coder.Coder, version int16) {
	coder.Int32(c, &r.BrokerID)
	if version >= 2 {
		c.Bool(&r.IsMigratingZkBroker)
	} else {
		c.Lacks(r.IsMigratingZkBroker, "IsMigratingZkBroker")
	}
	c.UUID(&r.IncarnationID)
	coder.Int64(c, &r.BrokerEpoch)
	coder.Array(c, &r.EndPoints, 7, codeEndpoint)
	coder.Array(c, &r.Features, 6, codeFeature)
	c.NullString(&r.Rack)
	c.Bool(&r.Fenced)
	if version >= 1 {
		c.Bool(&r.InControlledShutdown)
	} else {
		c.Lacks(r.InControlledShutdown, "InControlledShutdown")
	}
	c.Tags(2, func(tag uint32) bool {
		switch {
		case tag == 0 && version >= 3:
			c.OmitIf(len(r.LogDirs) == 0)
			c.UUIDs(&r.LogDirs)
		case tag == 1 && version >= 4:
			c.OptUUIDs(&r.CordonedLogDirs)
		default:
			c.Lacks(tag == 0 && len(r.LogDirs) > 0, "LogDirs")
			c.Lacks(tag == 1 && r.CordonedLogDirs != nil, "CordonedLogDirs")
			return false
		}
		return true
	})
}

// UnregisterBrokerRecord forgets a registration.
type UnregisterBrokerRecord struct {
	BrokerID    record.NodeID
	BrokerEpoch int64
}

// Type returns TypeUnregisterBroker.
func (*UnregisterBrokerRecord) Type() Type { return TypeUnregisterBroker }

func (r *UnregisterBrokerRecord) code(c *coder.Coder, _ int16) {
	coder.Int32(c, &r.BrokerID)
	coder.Int64(c, &r.BrokerEpoch)
	c.End()
}

// FenceBrokerRecord fences a broker; no longer written.
type FenceBrokerRecord UnregisterBrokerRecord

// Type returns TypeFenceBroker.
func (*FenceBrokerRecord) Type() Type { return TypeFenceBroker }

func (r *FenceBrokerRecord) code(c *coder.Coder, v int16) { (*UnregisterBrokerRecord)(r).code(c, v) }

// UnfenceBrokerRecord unfences a broker; no longer written.
type UnfenceBrokerRecord UnregisterBrokerRecord

// Type returns TypeUnfenceBroker.
func (*UnfenceBrokerRecord) Type() Type { return TypeUnfenceBroker }

func (r *UnfenceBrokerRecord) code(c *coder.Coder, v int16) { (*UnregisterBrokerRecord)(r).code(c, v) }

// BrokerRegistrationChangeRecord changes the registration that BrokerEpoch names.
type BrokerRegistrationChangeRecord struct {
	BrokerID             record.NodeID
	BrokerEpoch          int64
	Fenced               int8          // −1 unfence, 0 same, 1 fence
	InControlledShutdown int8          // versions 1+: 0 same, 1 enter
	LogDirs              []record.UUID // versions 2+: directories still online; empty: same
	CordonedLogDirs      []record.UUID // versions 3+: nil: same
}

// Type returns TypeBrokerRegistrationChange.
func (*BrokerRegistrationChangeRecord) Type() Type { return TypeBrokerRegistrationChange }

func (r *BrokerRegistrationChangeRecord) code(c *coder.Coder, version int16) {
	coder.Int32(c, &r.BrokerID)
	coder.Int64(c, &r.BrokerEpoch)
	c.Tags(4, func(tag uint32) bool {
		switch {
		case tag == 0:
			c.OptInt8(&r.Fenced, 0)
		case tag == 1 && version >= 1:
			c.OptInt8(&r.InControlledShutdown, 0)
		case tag == 2 && version >= 2:
			c.OmitIf(len(r.LogDirs) == 0)
			c.UUIDs(&r.LogDirs)
		case tag == 3 && version >= 3:
			c.OptUUIDs(&r.CordonedLogDirs)
		default:
			c.Lacks(tag == 1 && r.InControlledShutdown != 0, "InControlledShutdown")
			c.Lacks(tag == 2 && len(r.LogDirs) > 0, "LogDirs")
			c.Lacks(tag == 3 && r.CordonedLogDirs != nil, "CordonedLogDirs")
			return false
		}
		return true
	})
}

// RegisterControllerRecord registers an incarnation of a controller.
type RegisterControllerRecord struct {
	ControllerID     record.NodeID
	IncarnationID    record.UUID
	ZkMigrationReady bool
	EndPoints        []Endpoint
	Features         []FeatureRange
}

// Type returns TypeRegisterController.
func (*RegisterControllerRecord) Type() Type { return TypeRegisterController }

func (r *RegisterControllerRecord) code(c *coder.Coder, _ int16) {
	coder.Int32(c, &r.ControllerID)
	c.UUID(&r.IncarnationID)
	c.Bool(&r.ZkMigrationReady)
	coder.Array(c, &r.EndPoints, 7, codeEndpoint)
	coder.Array(c, &r.Features, 6, codeFeature)
	c.End()
}

// FeatureLevelRecord finalizes a feature's level; 0 removes it.
type FeatureLevelRecord struct {
	Name  string
	Level int16
}

// Type returns TypeFeatureLevel.
func (*FeatureLevelRecord) Type() Type { return TypeFeatureLevel }

func (r *FeatureLevelRecord) code(c *coder.Coder, _ int16) {
	c.String(&r.Name)
	c.Int16(&r.Level)
	c.End()
}

// ProducerIDsRecord hands a block of producer ids to a broker: those below NextProducerID.
type ProducerIDsRecord struct {
	BrokerID       record.NodeID
	BrokerEpoch    int64
	NextProducerID record.ProducerID // first id of the next block
}

// Type returns TypeProducerIDs.
func (*ProducerIDsRecord) Type() Type { return TypeProducerIDs }

func (r *ProducerIDsRecord) code(c *coder.Coder, _ int16) {
	coder.Int32(c, &r.BrokerID)
	coder.Int64(c, &r.BrokerEpoch)
	coder.Int64(c, &r.NextProducerID)
	c.End()
}

// NoOpRecord changes nothing for Kafka; a commit of it shows that the leader can commit. It can carry bounds of
// deletion in a tagged field.
type NoOpRecord struct {
	Bounds []PartitionBounds
}

// Type returns TypeNoOp.
func (*NoOpRecord) Type() Type { return TypeNoOp }

func (r *NoOpRecord) code(c *coder.Coder, _ int16) {
	c.TagsAndOwn(0, func(uint32) bool {
		coder.Array(c, &r.Bounds, 50, codeBounds)
		c.OmitIf(len(r.Bounds) == 0)
		return true
	})
}

// ZkMigrationStateRecord is read and ignored since Kafka 4.0.
type ZkMigrationStateRecord struct{ State int8 }

// Type returns TypeZkMigrationState.
func (*ZkMigrationStateRecord) Type() Type { return TypeZkMigrationState }

func (r *ZkMigrationStateRecord) code(c *coder.Coder, _ int16) { c.Int8(&r.State); c.End() }

// BeginTransactionRecord opens a metadata transaction.
type BeginTransactionRecord struct{ Name *string }

// Type returns TypeBeginTransaction.
func (*BeginTransactionRecord) Type() Type { return TypeBeginTransaction }

func (r *BeginTransactionRecord) code(c *coder.Coder, _ int16) {
	c.Tags(1, func(uint32) bool { c.OptString(&r.Name); return true })
}

// EndTransactionRecord applies the open metadata transaction.
type EndTransactionRecord struct{}

// Type returns TypeEndTransaction.
func (*EndTransactionRecord) Type() Type { return TypeEndTransaction }

func (*EndTransactionRecord) code(c *coder.Coder, _ int16) { c.End() }

// AbortTransactionRecord drops the open metadata transaction.
type AbortTransactionRecord struct{ Reason *string }

// Type returns TypeAbortTransaction.
func (*AbortTransactionRecord) Type() Type { return TypeAbortTransaction }

func (r *AbortTransactionRecord) code(c *coder.Coder, _ int16) {
	c.Tags(1, func(uint32) bool { c.OptString(&r.Reason); return true })
}

// UnregisterControllerRecord forgets the registration of a controller.
type UnregisterControllerRecord struct {
	ControllerID record.NodeID
}

// Type returns TypeUnregisterController.
func (*UnregisterControllerRecord) Type() Type { return TypeUnregisterController }

func (r *UnregisterControllerRecord) code(c *coder.Coder, _ int16) {
	coder.Int32(c, &r.ControllerID)
	c.End()
}
