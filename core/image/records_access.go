package image

import (
	"odradek/core/base/coder"
	"odradek/core/record"
)

// DelegationTokenRecord creates or renews a delegation token. Principals read "User:name"; times are Unix milliseconds.
type DelegationTokenRecord struct {
	Owner               string
	Requester           string
	Renewers            []string
	IssueTimestamp      record.UnixMillis
	MaxTimestamp        record.UnixMillis
	ExpirationTimestamp record.UnixMillis
	TokenID             string
}

// Type returns TypeDelegationToken.
func (*DelegationTokenRecord) Type() Type { return TypeDelegationToken }

func (r *DelegationTokenRecord) code(c *coder.Coder, _ int16) {
	c.String(&r.Owner)
	c.String(&r.Requester)
	c.Strings(&r.Renewers)
	coder.Int64(c, &r.IssueTimestamp)
	coder.Int64(c, &r.MaxTimestamp)
	coder.Int64(c, &r.ExpirationTimestamp)
	c.String(&r.TokenID)
	c.End()
}

// RemoveDelegationTokenRecord removes a delegation token.
type RemoveDelegationTokenRecord struct{ TokenID string }

// Type returns TypeRemoveDelegationToken.
func (*RemoveDelegationTokenRecord) Type() Type { return TypeRemoveDelegationToken }

func (r *RemoveDelegationTokenRecord) code(c *coder.Coder, _ int16) { c.String(&r.TokenID); c.End() }

// UserScramCredentialRecord sets a user's credential for one mechanism (RFC 5802).
type UserScramCredentialRecord struct {
	Name       string
	Mechanism  int8 // 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
	Salt       []byte
	StoredKey  []byte
	ServerKey  []byte
	Iterations int32
}

// Type returns TypeUserScramCredential.
func (*UserScramCredentialRecord) Type() Type { return TypeUserScramCredential }

func (r *UserScramCredentialRecord) code(c *coder.Coder, _ int16) {
	c.String(&r.Name)
	c.Int8(&r.Mechanism)
	c.Bytes(&r.Salt)
	c.Bytes(&r.StoredKey)
	c.Bytes(&r.ServerKey)
	coder.Int32(c, &r.Iterations)
	c.End()
}

// RemoveUserScramCredentialRecord removes a user's credential for one mechanism.
type RemoveUserScramCredentialRecord struct {
	Name      string
	Mechanism int8
}

// Type returns TypeRemoveUserScramCredential.
func (*RemoveUserScramCredentialRecord) Type() Type { return TypeRemoveUserScramCredential }

func (r *RemoveUserScramCredentialRecord) code(c *coder.Coder, _ int16) {
	c.String(&r.Name)
	c.Int8(&r.Mechanism)
	c.End()
}

// QuotaEntity is one part of what a quota is for. A nil Name is the default of its type.
type QuotaEntity struct {
	Type string // "user", "client-id" or "ip"
	Name *string
}

func codeEntity(c *coder.Coder, e *QuotaEntity) {
	c.String(&e.Type)
	c.NullString(&e.Name)
	c.End()
}

// ClientQuotaRecord sets or removes one quota of an entity. ValueBits are the bits of an IEEE 754 double: the core has no floats.
type ClientQuotaRecord struct {
	Entity    []QuotaEntity
	Key       string
	ValueBits uint64
	Remove    bool
}

// Type returns TypeClientQuota.
func (*ClientQuotaRecord) Type() Type { return TypeClientQuota }

func (r *ClientQuotaRecord) code(c *coder.Coder, _ int16) {
	coder.Array(c, &r.Entity, 3, codeEntity)
	c.String(&r.Key)
	c.Uint64(&r.ValueBits)
	c.Bool(&r.Remove)
	c.End()
}

// AccessControlEntryRecord adds an ACL. Its numbers are those of Kafka's requests: ResourceType 2
// is a topic, PatternType 3 a literal name, Operation 3 to read, PermissionType 3 to allow.
type AccessControlEntryRecord struct {
	ID             record.UUID
	ResourceType   int8
	ResourceName   string
	PatternType    int8
	Principal      string
	Host           string
	Operation      int8
	PermissionType int8
}

// Type returns TypeAccessControlEntry.
func (*AccessControlEntryRecord) Type() Type { return TypeAccessControlEntry }

func (r *AccessControlEntryRecord) code(c *coder.Coder, _ int16) {
	c.UUID(&r.ID)
	c.Int8(&r.ResourceType)
	c.String(&r.ResourceName)
	c.Int8(&r.PatternType)
	c.String(&r.Principal)
	c.String(&r.Host)
	c.Int8(&r.Operation)
	c.Int8(&r.PermissionType)
	c.End()
}

// RemoveAccessControlEntryRecord removes an ACL.
type RemoveAccessControlEntryRecord struct{ ID record.UUID }

// Type returns TypeRemoveAccessControlEntry.
func (*RemoveAccessControlEntryRecord) Type() Type { return TypeRemoveAccessControlEntry }

func (r *RemoveAccessControlEntryRecord) code(c *coder.Coder, _ int16) { c.UUID(&r.ID); c.End() }
