package precondition

import (
	"slices"
	"strings"

	"odradek/core/image"
)

// KIP-801. The numbers are Kafka's codes. The lower ones mean UNKNOWN, ANY and MATCH, which only filters may use.
func createACL(d *decision, r *image.AccessControlEntryRecord) {
	d.require(r.ResourceType >= 2 && r.PatternType >= 3 && r.Operation >= 2 && r.PermissionType >= 2,
		"an ACL is not a filter")
	d.require(r.ResourceName != "" && strings.Contains(r.Principal, ":"), "an ACL has a resource and a principal")
	for other := range d.before.ACLs() {
		binding := *other
		binding.ID = r.ID
		d.require(other.ID != r.ID && binding != *r, "the ACL and its ID are new")
	}
}

func removeACL(d *decision, r *image.RemoveAccessControlEntryRecord) {
	d.require(slices.ContainsFunc(slices.Collect(d.before.ACLs()),
		func(acl *image.AccessControlEntryRecord) bool { return acl.ID == r.ID }), "the ACL exists")
}

// KIP-554 and KIP-900.
func setCredential(d *decision, r *image.UserScramCredentialRecord) {
	d.requireLevel(image.MetadataVersion, levelSCRAM)
	keyBytes := map[int8]int{1: 32, 2: 64}[r.Mechanism] // SHA-256 and SHA-512
	d.require(r.Name != "" && keyBytes > 0, "a credential has a user and a mechanism")
	d.require(len(r.StoredKey) == keyBytes && len(r.ServerKey) == keyBytes, "the keys have the size of the hash")
	d.require(r.Iterations >= 4096 && r.Iterations <= 16384, "a credential has 4,096 to 16,384 iterations")
}

func removeCredential(d *decision, r *image.RemoveUserScramCredentialRecord) {
	_, ok := d.before.ScramCredential(r.Name, r.Mechanism)
	d.require(ok, "the credential exists")
}

// KIP-48 and KIP-373.
func setToken(d *decision, r *image.DelegationTokenRecord) {
	d.requireLevel(image.MetadataVersion, levelTokens)
	d.require(r.TokenID != "" && r.Owner != "" && r.Requester != "", "a token has an ID, an owner and a requester")
	d.require(r.ExpirationTimestamp <= r.MaxTimestamp, "a token expires within its lifetime")
	if old, ok := d.before.Token(r.TokenID); ok {
		d.require(old.Owner == r.Owner && old.Requester == r.Requester && slices.Equal(old.Renewers, r.Renewers) &&
			old.IssueTimestamp == r.IssueTimestamp && old.MaxTimestamp == r.MaxTimestamp,
			"a renewal changes only the expiration time")
	}
}

func removeToken(d *decision, r *image.RemoveDelegationTokenRecord) {
	_, ok := d.before.Token(r.TokenID)
	d.require(ok, "the token exists")
}

// KIP-546, KIP-599 for mutations, and KIP-612 for addresses.
func setQuota(d *decision, r *image.ClientQuotaRecord) {
	var types []string
	for _, e := range r.Entity {
		types = append(types, e.Type)
	}
	if slices.Contains(types, "ip") {
		d.require(len(types) == 1 && r.Key == "connection_creation_rate", "an address has only a connection quota")
	} else {
		d.require(len(types) > 0 && distinct(types) && subset(types, []string{"user", "client-id"}),
			"the entity is a user, a client ID or both")
		d.require(slices.Contains([]string{"producer_byte_rate", "consumer_byte_rate", "request_percentage",
			"controller_mutation_rate"}, r.Key), "the quota applies to clients")
	}
	const infinityBits = 0x7ff << 52 // the bits of positive floating-point numbers have the same order as their values
	d.require(r.Remove || r.ValueBits > 0 && r.ValueBits <= infinityBits, "a quota is positive")
}
