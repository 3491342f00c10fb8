package controller

import (
	"cmp"
	"math"
	"net/netip"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/quota"
)

// AlterClientQuotas returns the records for the changed quotas, and a response with a result for each entity.
func (s *State) AlterClientQuotas(img *image.Image,
	req *kmsg.AlterClientQuotasRequest) ([]image.Record, *kmsg.AlterClientQuotasResponse) {
	var records []image.Record
	response := req.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	seen := map[string]bool{}
	for i := range req.Entries {
		entry, out := &req.Entries[i], kmsg.NewAlterClientQuotasResponseEntry()
		var entity []image.QuotaEntity
		for _, e := range entry.Entity {
			entity = append(entity, image.QuotaEntity{Type: e.Type, Name: e.Name})
			out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: e.Type, Name: e.Name})
		}
		slices.SortStableFunc(entity, func(a, b image.QuotaEntity) int { return cmp.Compare(a.Type, b.Type) })
		entityRecords, rejection := alterQuotas(img, entity, entry.Ops)
		switch key := image.QuotaKey(entity); {
		case rejection != nil:
		case seen[key]:
			rejection = problem(errcode.InvalidRequest, "Ignoring duplicate entity")
		case len(records)+len(entityRecords) > MaxRecords:
			rejection = problem(errcode.PolicyViolation,
				"a request can change at most %d quotas: split it into smaller requests", MaxRecords)
		default:
			seen[key] = true
		}
		if rejection != nil {
			out.ErrorCode, out.ErrorMessage = int16(rejection.Code), &rejection.Message
		} else if !req.ValidateOnly {
			records = append(records, entityRecords...)
		}
		response.Entries = append(response.Entries, out)
	}
	return records, response
}

// alterQuotas returns the records for one entity. The components of the entity must be sorted.
func alterQuotas(img *image.Image, entity []image.QuotaEntity,
	ops []kmsg.AlterClientQuotasRequestEntryOp) (records []image.Record, _ *Problem) {
	if rejection := checkEntity(entity); rejection != nil {
		return nil, rejection
	}
	var current []image.QuotaValue
	if q, ok := img.Quota(entity); ok {
		current = q.Values
	}
	seen := make(map[string]bool, len(ops))
	for _, op := range ops {
		if seen[op.Key] {
			return nil, problem(errcode.InvalidRequest, "Duplicate quota key %s not updating quota for this entity", op.Key)
		}
		seen[op.Key] = true
		r := &image.ClientQuotaRecord{Entity: entity, Key: op.Key, Remove: op.Remove}
		if !op.Remove {
			r.ValueBits = math.Float64bits(op.Value)
			if rejection := checkQuota(entity[0].Type == quota.IP, r.Key, r.ValueBits); rejection != nil {
				return nil, rejection
			}
		}
		at := slices.IndexFunc(current, func(v image.QuotaValue) bool { return v.Key == r.Key })
		if r.Remove && at >= 0 || !r.Remove && (at < 0 || current[at].ValueBits != r.ValueBits) {
			records = append(records, r)
		}
	}
	return records, nil
}

// maxQuotaName limits an entity name to the maximum length of a string in the metadata log.
const maxQuotaName = maxConfigValue

// checkEntity validates a quota entity. It uses Kafka's error messages.
func checkEntity(entity []image.QuotaEntity) *Problem {
	invalid := func(format string, args ...any) *Problem { return problem(errcode.InvalidRequest, format, args...) }
	if len(entity) == 0 {
		return invalid("Invalid empty client quota entity")
	}
	for i, e := range entity {
		switch {
		case i > 0 && entity[i-1].Type == e.Type:
			return invalid("Invalid client quota entity, duplicate entity entry %s", e.Type)
		case e.Type != quota.User && e.Type != quota.ClientID && e.Type != quota.IP:
			return invalid("Unhandled client quota entity type: %.100s", e.Type)
		case e.Name != nil && *e.Name == "":
			return invalid("Empty %s not supported", e.Type)
		case e.Name != nil && len(*e.Name) > maxQuotaName:
			return invalid("The name of a %s entity must not exceed %d bytes", e.Type, maxQuotaName)
		}
	}
	for _, e := range entity {
		if e.Type != quota.IP {
			continue
		}
		if len(entity) > 1 {
			return invalid("Invalid quota entity combination, IP entity should not be combined with User or ClientId")
		}
		if e.Name != nil {
			if _, err := netip.ParseAddr(*e.Name); err != nil {
				return invalid("%s is not a valid IP. Host names are not resolved: specify an IP address.", *e.Name)
			}
		}
	}
	return nil
}

// checkQuota validates a quota value, which is given as the bits of a float64.
func checkQuota(isIPQuota bool, key string, value uint64) *Problem {
	kind := slices.Index(quota.Keys[:], key)
	if kind < 0 || isIPQuota != (quota.Kind(kind) == quota.Connection) {
		return problem(errcode.InvalidRequest, "Invalid configuration key %.100s", key)
	}
	number, whole, ok := quota.Scale(value, 1)
	switch kind := quota.Kind(kind); {
	case !ok:
		return problem(errcode.InvalidRequest, "Quota %s must be greater than 0", key)
	case kind == quota.Request || kind == quota.Mutation:
	case kind == quota.Connection && number > math.MaxInt32:
		return problem(errcode.InvalidRequest, "Proposed value for %s is too large for an INT.", key)
	case value > twoToThe63:
		return problem(errcode.InvalidRequest, "Proposed value for %s is too large for a LONG.", key)
	case !whole:
		return problem(errcode.InvalidRequest, "%s cannot be a fractional value.", key)
	}
	return nil
}

// twoToThe63 is the bit pattern of MaxInt64 as a float64. Positive floats have the same order as their bit patterns.
const twoToThe63 = 0x43e0 << 48

// Mutations reports whether the client's quota allows creating or deleting this many partitions. If so, it charges them
// to the quota.
type Mutations func(partitions int) bool

// checkMutationQuota returns an error if controller_mutation_rate does not allow changing this many partitions now.
func (s *State) checkMutationQuota(partitions int) *Problem {
	if s.Mutations == nil || s.Mutations(partitions) {
		return nil
	}
	return problem(errcode.ThrottlingQuotaExceeded, "The throttling quota has been exceeded.")
}
