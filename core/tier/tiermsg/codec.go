package tiermsg

import (
	"errors"
	"fmt"

	"odradek/core/base/coder"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/tier"
)

// ErrMalformed is wrapped by the errors of ReadFrom.
var ErrMalformed = errors.New("malformed message")

// format is Kafka's flexible encoding. A reader checks the length of each array against the remaining bytes before it
// allocates.
var format = coder.Format{Malformed: ErrMalformed, Unsupported: ErrMalformed, Lenient: true}

// message is a request or response with a single method that defines its encoding, for both reading and writing.
type message interface{ code(*coder.Coder) }

func write(dst []byte, m message) []byte {
	c := format.Writer(dst)
	m.code(c)
	return c.Written()
}

func read(b []byte, m message) error {
	c := format.Reader(b)
	m.code(c)
	return c.Finish()
}

func codeError(c *coder.Coder, code *errcode.Code) { c.Int16((*int16)(code)) }

func (m *AlterTierRequest) code(c *coder.Coder) {
	coder.Int32(c, &m.BrokerID)
	coder.Int64(c, &m.BrokerEpoch)
	coder.Array(c, &m.Pointers, tier.PointerBytes, func(c *coder.Coder, p *Proposal) {
		c.UUID(&p.Stream.Topic)
		coder.Int32(c, &p.Stream.Partition)
		coder.Int32(c, &p.LeaderEpoch)
		tier.CodePointer(c, &p.Pointer)
		tier.Tagged(c, !p.Extends, func() { c.Bool(&p.Extends) })
	})
	c.UUID(&m.Token)
	c.Bool(&m.Claimed)
	c.Bool(&m.Verify)
	c.UUIDs(&m.Dropped)
	tier.CodeEnum(c, &m.Step.Kind)
	coder.Int64(c, &m.Step.Number)
	tier.CodeEnum(c, &m.Step.Phase)
	tier.CodePack(c, &m.Step.Pack)
	c.Bool(&m.Step.Partial)
	c.Bool(&m.SetOldest)
	coder.Int64(c, &m.Oldest)
	coder.Int64(c, &m.OldestAt)
	tier.Tagged(c, false, func() {
		c.UUID(&m.After)
		c.Bool(&m.Claim)
		c.Bool(&m.Fresh)
		c.Uint64(&m.Review)
		tier.CodeEnum(c, &m.Scope)
		c.Bool(&m.SetKeys)
		coder.Array(c, &m.Keys, 8, (*coder.Coder).Uint64)
		coder.Int64(c, &m.Ahead)
		coder.Int64(c, &m.Damaged)
		coder.Int64(c, &m.Tick.From)
		coder.Int64(c, &m.Tick.ElapsedMs)
		coder.Int64(c, &m.Tick.RetentionMs)
		c.Bool(&m.Tick.Disabled)
	})
}

func (m *AlterTierResponse) code(c *coder.Coder) {
	codeError(c, &m.ErrorCode)
	c.String(&m.Message)
	coder.Array(c, &m.Results, 2, codeError)
	c.UUIDs(&m.Tokens)
	c.End()
}

func (m *ManageTierRequest) code(c *coder.Coder) {
	tier.CodeEnum(c, &m.Action)
	c.Bool(&m.AllTopics)
	c.Strings(&m.Topics)
	tier.Tagged(c, m.Options == Options{}, func() {
		c.Bool(&m.ReadData)
		c.Bool(&m.DeleteUnknown)
		c.Bool(&m.AllowEmpty)
		c.Bool(&m.KeepLogEnd)
		c.Bool(&m.Compared)
	})
}

func (m *ManageTierResponse) code(c *coder.Coder) {
	codeError(c, &m.ErrorCode)
	c.String(&m.Message)
	c.String(&m.URL)
	c.UUID(&m.Store)
	coder.Int32(c, &m.Coordinator)
	c.String(&m.StoreError)
	coder.Int64(c, &m.FailingMs)
	c.Bool(&m.Conflict)
	c.Bool(&m.Claiming)
	c.Bool(&m.BackupEnabled)
	coder.Int64(c, &m.BackupIntervalMs)
	coder.Int64(c, &m.BackupAgeMs)
	c.String(&m.BackupBlocked)
	tier.CodeBackup(c, &m.Backup)
	coder.Array(c, &m.Partitions, 80, codePartitionStatus)
	tier.Tagged(c, false, func() {
		c.Bool(&m.Reviews)
		c.String(&m.Stalled)
		coder.Array(c, &m.Failures, 10, func(c *coder.Coder, f *Failure) {
			c.String(&f.Operation)
			c.String(&f.Reason)
			coder.Int64(c, &f.Ms)
		})
		c.String(&m.Survey.Error)
		c.Bool(&m.Survey.Empty)
		coder.Int64(c, &m.Survey.LaterPoints.First)
		coder.Int64(c, &m.Survey.LaterPoints.Last)
		c.UUIDs(&m.Survey.UnknownTopics)
		c.Strings(&m.Survey.UnknownPartitions)
		c.Bool(&m.Checking)
		coder.Array(c, &m.Keys, 17, func(c *coder.Coder, k *KeyUse) {
			c.Uint64(&k.ID)
			coder.Int64(c, &k.Objects)
			c.Bool(&k.Configured)
		})
		coder.Int64(c, &m.KeysMs)
	})
}

func codePartitionStatus(c *coder.Coder, p *PartitionStatus) {
	c.String(&p.Topic)
	coder.Int32(c, &p.Partition)
	c.Bool(&p.Tiered)
	coder.Int64(c, &p.LogStart)
	coder.Int64(c, &p.LocalStart)
	coder.Int64(c, &p.TierEnd)
	coder.Int64(c, &p.LogEnd)
	coder.Int64(c, &p.LocalBytes)
	coder.Int64(c, &p.StoredBytes)
	coder.Int64(c, &p.PendingBytes)
	coder.Int64(c, &p.BorrowedBytes)
	coder.Int64(c, &p.CopyBytes)
	c.Bool(&p.Auditing)
	coder.Int64(c, &p.DamagedOffsets)
	coder.Array(c, &p.Missing, 16, func(c *coder.Coder, r *Range) {
		coder.Int64(c, &r.From)
		coder.Int64(c, &r.To)
		c.End()
	})
	c.String(&p.Error)
	c.Bool(&p.Restoring)
	c.Bool(&p.Restored)
	noFindings := p.Adopted == Range{} && p.Expiring == 0 && p.Unknown == 0 && p.UnknownFrom == 0 && !p.Kept
	tier.Tagged(c, noFindings, func() {
		coder.Int64(c, &p.Adopted.From)
		coder.Int64(c, &p.Adopted.To)
		coder.Int64(c, &p.Expiring)
		coder.Int64(c, &p.Unknown)
		coder.Int64(c, &p.UnknownFrom)
		c.Bool(&p.Kept)
	})
}

// codeWith reads or writes the request. The settings are passed separately, as encoded metadata records.
func (m *RestoreBackupRequest) codeWith(c *coder.Coder, settings *[][]byte) {
	tier.CodeEnum(c, &m.Action)
	c.Bool(&m.ValidateOnly)
	coder.Array(c, &m.Topics, 48, func(c *coder.Coder, t *RestoreTopic) {
		c.String(&t.Name)
		c.Int16(&t.ReplicationFactor)
		coder.Int32(c, &t.LeaderEpoch)
		coder.Array(c, &t.Configs, 3, func(c *coder.Coder, e *image.ConfigEntry) {
			c.String(&e.Name)
			c.String(&e.Value)
			c.End()
		})
		tier.CodeRestore(c, &t.Restore)
		c.End()
	})
	coder.Array(c, settings, 5, (*coder.Coder).SharedBytes)
	coder.Int64(c, &m.NextProducerID)
	c.UUIDs(&m.Finish)
	c.End()
}

// AppendTo appends the request's body. A setting that cannot be encoded is sent empty, and the receiver rejects it.
func (m *RestoreBackupRequest) AppendTo(b []byte) []byte {
	settings := make([][]byte, len(m.Settings))
	for i, r := range m.Settings {
		settings[i], _ = image.AppendRecord(nil, r, 0)
	}
	c := format.Writer(b)
	m.codeWith(c, &settings)
	return c.Written()
}

// ReadFrom decodes the request's body.
func (m *RestoreBackupRequest) ReadFrom(b []byte) error {
	var settings [][]byte
	c := format.Reader(b)
	m.codeWith(c, &settings)
	if err := c.Finish(); err != nil {
		return err
	}
	m.Settings = nil
	for i, value := range settings {
		r, _, err := image.ParseRecord(value)
		if err != nil {
			return fmt.Errorf("%w: setting %d: %v", ErrMalformed, i, err)
		}
		if !IsSetting(r) {
			return fmt.Errorf("%w: setting %d is a %s record", ErrMalformed, i, r.Type())
		}
		m.Settings = append(m.Settings, r)
	}
	return nil
}

// IsSetting reports whether a record can be one of RestoreBackupRequest.Settings.
func IsSetting(r image.Record) bool {
	switch r := r.(type) {
	case *image.UserScramCredentialRecord, *image.AccessControlEntryRecord:
		return true
	case *image.ClientQuotaRecord:
		return !r.Remove
	case *image.ConfigRecord:
		return r.Value != nil && (r.ResourceType == image.ResourceGroup && r.ResourceName != "" ||
			r.ResourceType == image.ResourceBroker && r.ResourceName == "")
	}
	return false
}

func (m *RestoreBackupResponse) code(c *coder.Coder) {
	codeError(c, &m.ErrorCode)
	c.String(&m.Message)
	coder.Array(c, &m.Topics, 60, func(c *coder.Coder, t *RestoreResult) {
		c.String(&t.Name)
		codeError(c, &t.ErrorCode)
		c.String(&t.Message)
		c.UUID(&t.ID)
		tier.CodeSource(c, &t.Source)
		c.Bool(&t.Continued)
		c.End()
	})
	coder.Array(c, &m.Settings, 3, func(c *coder.Coder, s *SettingResult) {
		tier.CodeEnum(c, &s.Outcome)
		c.String(&s.Message)
		c.End()
	})
	c.Tags(1, func(uint32) bool {
		coder.Array(c, &m.Lost, 18, func(c *coder.Coder, t *TopicLoss) {
			c.UUID(&t.ID)
			tier.CodeLost(c, &t.Ranges)
			c.End()
		})
		c.OmitIf(len(m.Lost) == 0)
		return true
	})
}
