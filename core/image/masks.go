package image

import (
	"slices"

	"odradek/core/base/mask"
	"odradek/core/mirror"
)

// Mask masks the sensitive parts of a record in place, so the caller must own the record. The function secret reports
// which properties are passwords.
func Mask(m *mask.Masks, r Record, secret func(name string) bool) {
	for _, rule := range recordRules(m, secret) {
		if q, ok := r.(*ClientQuotaRecord); ok {
			for i := range q.Entity {
				rule.Apply(&q.Entity[i])
			}
		}
		if named, ok := r.(*MirrorRecord); ok {
			rule.Apply(&named.Mirror.Spec)
		}
		rule.Apply(r)
	}
}

// HoldsSecrets reports whether Mask may change a record of a type.
func HoldsSecrets(t Type) bool {
	switch t {
	case TypeUserScramCredential, TypeRemoveUserScramCredential, TypeDelegationToken, TypeAccessControlEntry,
		TypeClientQuota, TypeConfig, TypeMirror:
		return true
	}
	return false
}

// resourceUser is the ACL resource type USER.
const resourceUser = 7

func recordRules(m *mask.Masks, secret func(name string) bool) []mask.Rule {
	return []mask.Rule{
		mask.Of(func(r *UserScramCredentialRecord) {
			r.Name, r.Salt = m.User(r.Name), m.Zeros(r.Salt)
			r.StoredKey, r.ServerKey = m.Zeros(r.StoredKey), m.Zeros(r.ServerKey)
		}),
		mask.Of(func(r *RemoveUserScramCredentialRecord) { r.Name = m.User(r.Name) }),
		mask.Of(func(r *DelegationTokenRecord) {
			r.Owner, r.Requester, r.Renewers = m.User(r.Owner), m.User(r.Requester), m.Users(r.Renewers)
		}),
		mask.Of(func(r *AccessControlEntryRecord) {
			if r.Principal = m.User(r.Principal); r.ResourceType == resourceUser {
				r.ResourceName = m.User(r.ResourceName)
			}
		}),
		mask.Of(func(s *mirror.Spec) { s.ACLs = m.Users(s.ACLs) }),
		mask.Of(func(e *QuotaEntity) { e.Name = m.Entity(e.Type, e.Name) }),
		mask.Of(func(r *ConfigRecord) {
			if secret(r.Name) {
				r.Value = mask.Nullable(r.Value, mask.Text)
			}
		}),
	}
}

// Masks returns the rules that mask metadata records and metadata images in a recording.
func Masks(m *mask.Masks, secret func(name string) bool) []mask.Rule {
	return append(recordRules(m, secret),
		mask.Of(func(e *ConfigEntry) {
			if secret(e.Name) {
				e.Value = mask.Text(e.Value)
			}
		}),
		// These keys contain user names. Restored rebuilds them.
		mask.Of(func(p *pair[credentialKey, *UserScramCredentialRecord]) { p.key = credentialKey{} }),
		mask.Of(func(p *pair[nameKey, *Quota]) { p.key = "" }))
}

// Restored is called after a metadata image was decoded from a recording. It rebuilds the tables that are keyed by user
// name, using the masked names.
func (img *Image) Restored() {
	credentials, quotas := sortedPairs(&img.credentials), sortedPairs(&img.quotas)
	img.credentials, img.quotas = table[credentialKey, *UserScramCredentialRecord]{}, table[nameKey, *Quota]{}
	var ownsCredentials, ownsQuotas owner
	for _, p := range credentials {
		put(&img.credentials, &ownsCredentials, credentialKey{p.value.Name, p.value.Mechanism}, p.value)
	}
	for _, p := range quotas {
		put(&img.quotas, &ownsQuotas, quotaKey(p.value.Entity), p.value)
	}
}

// Examples returns a value of each type of Record and Control.
func Examples() []any {
	all := []any{&LeaderChange{}, &SnapshotHeader{}, &SnapshotFooter{}, &KRaftVersion{}, &Voters{}}
	for _, kind := range slices.Concat(kinds[:], tierKinds[:], mirrorKinds[:]) {
		if kind.make != nil {
			all = append(all, kind.make())
		}
	}
	return all
}
