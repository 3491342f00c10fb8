package image

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/core/base/coder"
)

// What can be wrong with a stored record.
var (
	ErrMalformed   = errors.New("metadata record is malformed")
	ErrUnknown     = errors.New("metadata record of unknown type or version")
	ErrUnsupported = errors.New("metadata record cannot be written in this version")
)

// format is the encoding of metadata records and control records.
var format = coder.Format{Malformed: ErrMalformed, Unsupported: ErrUnsupported}

// Type is the type id of a metadata record, as Kafka stores it.
type Type uint16

// The metadata records of Kafka 4.4. 6, 13 and 16 are unused; 7, 8 and 21 are read and no longer written.
const (
	TypeRegisterBroker            Type = 0
	TypeUnregisterBroker          Type = 1
	TypeTopic                     Type = 2
	TypePartition                 Type = 3
	TypeConfig                    Type = 4
	TypePartitionChange           Type = 5
	TypeFenceBroker               Type = 7
	TypeUnfenceBroker             Type = 8
	TypeRemoveTopic               Type = 9
	TypeDelegationToken           Type = 10
	TypeUserScramCredential       Type = 11
	TypeFeatureLevel              Type = 12
	TypeClientQuota               Type = 14
	TypeProducerIDs               Type = 15
	TypeBrokerRegistrationChange  Type = 17
	TypeAccessControlEntry        Type = 18
	TypeRemoveAccessControlEntry  Type = 19
	TypeNoOp                      Type = 20
	TypeZkMigrationState          Type = 21
	TypeRemoveUserScramCredential Type = 22
	TypeBeginTransaction          Type = 23
	TypeEndTransaction            Type = 24
	TypeAbortTransaction          Type = 25
	TypeRemoveDelegationToken     Type = 26
	TypeRegisterController        Type = 27
	TypeClearElr                  Type = 28
	TypeUnregisterController      Type = 29
)

// Record is one metadata record: a pointer to one of the …Record structs of this package. Once appended or replayed it is never changed:
// images share its slices.
type Record interface {
	Type() Type
	code(c *coder.Coder, version int16)
}

type kind struct {
	name string
	max  int16
	make func() Record
}

// kindOf returns the row of a type, which is zero if the type is unknown.
func kindOf(t uint32) kind {
	if t < uint32(len(kinds)) {
		return kinds[t]
	}
	if i := t - uint32(TypeTierStore); i < uint32(len(tierKinds)) {
		return tierKinds[i]
	}
	if i := t - uint32(TypeMirror); i < uint32(len(mirrorKinds)) {
		return mirrorKinds[i]
	}
	return kind{}
}

// kinds holds, by type, Kafka's name, the highest version, and how to make one with defaults.
var kinds = [...]kind{
	TypeRegisterBroker:            {"RegisterBroker", 4, func() Record { return &RegisterBrokerRecord{Fenced: true} }},
	TypeUnregisterBroker:          {"UnregisterBroker", 0, func() Record { return &UnregisterBrokerRecord{} }},
	TypeTopic:                     {"Topic", 0, func() Record { return &TopicRecord{} }},
	TypePartition:                 {"Partition", 2, func() Record { return &PartitionRecord{} }},
	TypeConfig:                    {"Config", 0, func() Record { return &ConfigRecord{} }},
	TypePartitionChange:           {"PartitionChange", 2, func() Record { return NewPartitionChange() }},
	TypeFenceBroker:               {"FenceBroker", 0, func() Record { return &FenceBrokerRecord{} }},
	TypeUnfenceBroker:             {"UnfenceBroker", 0, func() Record { return &UnfenceBrokerRecord{} }},
	TypeRemoveTopic:               {"RemoveTopic", 0, func() Record { return &RemoveTopicRecord{} }},
	TypeDelegationToken:           {"DelegationToken", 0, func() Record { return &DelegationTokenRecord{} }},
	TypeUserScramCredential:       {"UserScramCredential", 0, func() Record { return &UserScramCredentialRecord{} }},
	TypeFeatureLevel:              {"FeatureLevel", 0, func() Record { return &FeatureLevelRecord{} }},
	TypeClientQuota:               {"ClientQuota", 0, func() Record { return &ClientQuotaRecord{} }},
	TypeProducerIDs:               {"ProducerIds", 0, func() Record { return &ProducerIDsRecord{} }},
	TypeBrokerRegistrationChange:  {"BrokerRegistrationChange", 3, func() Record { return &BrokerRegistrationChangeRecord{} }},
	TypeAccessControlEntry:        {"AccessControlEntry", 0, func() Record { return &AccessControlEntryRecord{} }},
	TypeRemoveAccessControlEntry:  {"RemoveAccessControlEntry", 0, func() Record { return &RemoveAccessControlEntryRecord{} }},
	TypeNoOp:                      {"NoOp", 0, func() Record { return &NoOpRecord{} }},
	TypeZkMigrationState:          {"ZkMigrationState", 0, func() Record { return &ZkMigrationStateRecord{} }},
	TypeRemoveUserScramCredential: {"RemoveUserScramCredential", 0, func() Record { return &RemoveUserScramCredentialRecord{} }},
	TypeBeginTransaction:          {"BeginTransaction", 0, func() Record { return &BeginTransactionRecord{} }},
	TypeEndTransaction:            {"EndTransaction", 0, func() Record { return &EndTransactionRecord{} }},
	TypeAbortTransaction:          {"AbortTransaction", 0, func() Record { return &AbortTransactionRecord{} }},
	TypeRemoveDelegationToken:     {"RemoveDelegationToken", 0, func() Record { return &RemoveDelegationTokenRecord{} }},
	TypeRegisterController:        {"RegisterController", 0, func() Record { return &RegisterControllerRecord{} }},
	TypeClearElr:                  {"ClearElr", 0, func() Record { return &ClearElrRecord{} }},
	TypeUnregisterController:      {"UnregisterController", 0, func() Record { return &UnregisterControllerRecord{} }},
}

// String returns Kafka's name of t, without "Record".
func (t Type) String() string {
	if name := kindOf(uint32(t)).name; name != "" {
		return name
	}
	return "type " + strconv.Itoa(int(t))
}

// The levels of metadata.version from which on Kafka stores other records, or more in them.
const (
	MetadataVersionMin         int16 = 7
	MetadataVersionScram       int16 = 11
	MetadataVersionTransaction int16 = 13
	MetadataVersionTokens      int16 = 14
	MetadataVersionControllers int16 = 15
	MetadataVersionDirectories int16 = 17
	MetadataVersionElr         int16 = 23
	MetadataVersionCordoned    int16 = 30
	MetadataVersionCIDR        int16 = 32
	MetadataVersionUnregister  int16 = 33 // of controllers
	MetadataVersionLatest      int16 = 33 // Kafka 4.4's 4.4-IV2
)

// SameRecords reports whether two levels of metadata.version have the same records: it falls only between such (Kafka's didMetadataChange).
func SameRecords(a, b int16) bool {
	changed := [...]int16{8, MetadataVersionScram, MetadataVersionTransaction, MetadataVersionTokens,
		MetadataVersionControllers, MetadataVersionDirectories, MetadataVersionElr, MetadataVersionCordoned,
		MetadataVersionCIDR, MetadataVersionUnregister}
	return !slices.ContainsFunc(changed[:], func(level int16) bool { return min(a, b) < level && level <= max(a, b) })
}

// VersionFor returns the version in which r is written under metadata.version level.
func VersionFor(r Record, level int16) int16 {
	switch r := r.(type) {
	case *RegisterBrokerRecord:
		switch {
		case level >= MetadataVersionCordoned:
			return 4
		case level >= MetadataVersionDirectories:
			return 3
		case level >= 8:
			return 2
		}
		return 1
	case *PartitionRecord, *PartitionChangeRecord:
		switch {
		case level >= MetadataVersionElr:
			return 2
		case level >= MetadataVersionDirectories:
			return 1
		}
		return 0
	case *BrokerRegistrationChangeRecord: // by content
		switch {
		case r.CordonedLogDirs != nil:
			return 3
		case len(r.LogDirs) > 0:
			return 2
		case r.InControlledShutdown != 0:
			return 1
		}
	}
	return 0
}

// frameVersion begins the value of every metadata record.
const frameVersion = 1

// AppendRecord appends the value of a metadata record to dst: frame version, type and version, each
// an unsigned varint, and the body. It fails with ErrUnsupported if r holds something that version
// Lacks, and with ErrMalformed for a string that is too long.
func AppendRecord(dst []byte, r Record, version int16) ([]byte, error) {
	if version < 0 || version > kindOf(uint32(r.Type())).max {
		return dst, fmt.Errorf("%w: %s version %d", ErrUnsupported, r.Type(), version)
	}
	head := binary.AppendUvarint(dst, frameVersion)
	head = binary.AppendUvarint(head, uint64(r.Type()))
	c := format.Writer(binary.AppendUvarint(head, uint64(version)))
	r.code(c, version)
	if c.Err() != nil {
		return dst, fmt.Errorf("%s: %w", r.Type(), c.Err())
	}
	return c.Written(), nil
}

// ParseRecord reads the value of a metadata record; the result does not alias value. Errors: ErrUnknown for a type or version that
// this release does not know, ErrMalformed for everything else, bytes left over included.
func ParseRecord(value []byte) (Record, int16, error) {
	c := format.Reader(value)
	var frame, kind, version uint32
	c.Uvarint(&frame)
	c.Uvarint(&kind)
	c.Uvarint(&version)
	switch {
	case c.Err() != nil:
		return nil, 0, c.Err()
	case frame != frameVersion:
		return nil, 0, fmt.Errorf("%w: frame version %d", ErrUnknown, frame)
	case kindOf(kind).make == nil:
		return nil, 0, fmt.Errorf("%w: type %d", ErrUnknown, kind)
	case version > uint32(kindOf(kind).max):
		return nil, 0, fmt.Errorf("%w: %s version %d", ErrUnknown, Type(kind), version)
	}
	r := kindOf(kind).make()
	r.code(c, int16(version))
	if err := c.Finish(); err != nil {
		return nil, 0, fmt.Errorf("%s: %w", Type(kind), err)
	}
	return r, int16(version), nil
}
