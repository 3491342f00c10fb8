package recording

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/base/mask"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/security/access"
)

// Rules returns the rules that mask secrets in events, outputs and the core's state. Byte slices of a type without a
// rule are recorded as zeros, so new fields are masked by default.
func Rules(m *mask.Masks) []mask.Rule {
	return slices.Concat(image.Masks(m, config.Secret), config.Masks(m), memberRules(m), userRules(m),
		aclRules(m), tokenRules(m), configRules(), schemaRules(), []mask.Rule{
			mask.Of(func(p *access.Principal) { p.Name = m.User(p.Name) }),
			mask.Of(func(s *access.Subject) { s.Groups = access.Groups(m.User(string(s.Groups))) }),
			mask.Of(func(b *mirror.Batch) {
				if b.Attributes&record.AttrControl == 0 || b.Size > maxMarkerBytes { // the core reads markers
					b.Data = m.Zeros(b.Data)
				}
			}),
			mask.Keep[kmsg.Tags](),
			// The byte slices of these types hold only the IDs and offsets that detect restored disks, and no payload.
			mask.Keep[contract.Dir](), mask.Keep[contract.QuorumStart](), mask.Keep[api.FetchRequest](),
			mask.Keep[evidence.EncodedReports](), mask.Keep[evidence.EncodedStandings](),
		})
}

func text(s *string) *string { return mask.Nullable(s, mask.Text) }

func memberRules(m *mask.Masks) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(p *kmsg.JoinGroupRequestProtocol) { p.Metadata = m.Subscription(p.Metadata) }),
		mask.Of(func(p *kmsg.JoinGroupResponseMember) { p.ProtocolMetadata = m.Subscription(p.ProtocolMetadata) }),
		mask.Of(func(a *kmsg.SyncGroupRequestGroupAssignment) { a.MemberAssignment = m.Assignment(a.MemberAssignment) }),
		mask.Of(func(p *kmsg.OffsetCommitRequestTopicPartition) { p.Metadata = text(p.Metadata) }),
		mask.Of(func(p *kmsg.TxnOffsetCommitRequestTopicPartition) { p.Metadata = text(p.Metadata) }),
		mask.Of(func(p *kmsg.OffsetFetchResponseTopicPartition) { p.Metadata = text(p.Metadata) }),
		mask.Of(func(p *kmsg.OffsetFetchResponseGroupTopicPartition) { p.Metadata = text(p.Metadata) }),
	}
}

func userRules(m *mask.Masks) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(d *kmsg.AlterUserSCRAMCredentialsRequestDeletion) { d.Name = m.User(d.Name) }),
		mask.Of(func(u *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) {
			u.Name, u.Salt, u.SaltedPassword = m.User(u.Name), m.Zeros(u.Salt), m.Zeros(u.SaltedPassword)
		}),
		mask.Of(func(r *kmsg.AlterUserSCRAMCredentialsResponseResult) { r.User = m.User(r.User) }),
		mask.Of(func(e *kmsg.AlterClientQuotasRequestEntryEntity) { e.Name = m.Entity(e.Type, e.Name) }),
		mask.Of(func(e *kmsg.AlterClientQuotasResponseEntryEntity) { e.Name = m.Entity(e.Type, e.Name) }),
		mask.Of(func(e *kmsg.AlterClientQuotasResponseEntry) { e.ErrorMessage = text(e.ErrorMessage) }),
	}
}

func aclRules(m *mask.Masks) []mask.Rule {
	resource := func(kind kmsg.ACLResourceType) func(string) string {
		if kind == kmsg.ACLResourceTypeUser {
			return m.User
		}
		return func(name string) string { return name }
	}
	return []mask.Rule{
		mask.Of(func(c *kmsg.CreateACLsRequestCreation) {
			c.Principal, c.ResourceName = m.User(c.Principal), resource(c.ResourceType)(c.ResourceName)
		}),
		mask.Of(func(r *kmsg.CreateACLsResponseResult) { r.ErrorMessage = text(r.ErrorMessage) }),
		mask.Of(func(f *kmsg.DeleteACLsRequestFilter) {
			f.Principal = mask.Nullable(f.Principal, m.User)
			f.ResourceName = mask.Nullable(f.ResourceName, resource(f.ResourceType))
		}),
		mask.Of(func(a *kmsg.DeleteACLsResponseResultMatchingACL) {
			a.Principal, a.ResourceName = m.User(a.Principal), resource(a.ResourceType)(a.ResourceName)
		}),
	}
}

func tokenRules(m *mask.Masks) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(r *kmsg.CreateDelegationTokenRequest) {
			r.OwnerPrincipalName = mask.Nullable(r.OwnerPrincipalName, m.User)
		}),
		mask.Of(func(r *kmsg.CreateDelegationTokenRequestRenewer) { r.PrincipalName = m.User(r.PrincipalName) }),
		mask.Of(func(r *kmsg.CreateDelegationTokenResponse) { maskToken(m, r) }),
		mask.Of(func(r *kmsg.RenewDelegationTokenRequest) { r.HMAC = m.Token(r.HMAC) }),
		mask.Of(func(r *kmsg.ExpireDelegationTokenRequest) { r.HMAC = m.Token(r.HMAC) }),
	}
}

func maskToken(m *mask.Masks, r *kmsg.CreateDelegationTokenResponse) {
	r.PrincipalName, r.HMAC = m.User(r.PrincipalName), m.Zeros(r.HMAC)
	r.TokenRequesterPrincipalName = m.User(r.TokenRequesterPrincipalName)
}

// schemaRules mask the reasons of schema validation errors, which can quote a record's data.
func schemaRules() []mask.Rule {
	reason := func(message string) string {
		if before, problem, ok := strings.Cut(message, record.SchemaFailure); ok {
			return before + record.SchemaFailure + mask.Text(problem)
		}
		return message
	}
	return []mask.Rule{
		mask.Of(func(e *api.RecordError) { e.Message = reason(e.Message) }),
	}
}

func configRules() []mask.Rule {
	value := func(name string, v *string) *string {
		if config.Secret(name) {
			return text(v)
		}
		return v
	}
	return []mask.Rule{
		mask.Of(func(c *kmsg.AlterConfigsRequestResourceConfig) { c.Value = value(c.Name, c.Value) }),
		mask.Of(func(c *kmsg.IncrementalAlterConfigsRequestResourceConfig) { c.Value = value(c.Name, c.Value) }),
		mask.Of(func(c *kmsg.CreateTopicsRequestTopicConfig) { c.Value = value(c.Name, c.Value) }),
	}
}
