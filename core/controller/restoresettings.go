package controller

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/quota"
	"odradek/core/tier/tiermsg"
)

// restoreSettings returns the records of the settings that do not exist yet, with the same checks as the requests
// that create them. An invalid config is only reported, because it may be one that Odradek ignores. Any other invalid
// setting is an error: the cluster would have other permissions or limits than the source.
func (s *State) restoreSettings(img *image.Image, settings []image.Record,
	response *tiermsg.RestoreBackupResponse) (records []image.Record, first *Problem) {
	if len(settings) == 0 {
		return nil, nil
	}
	var configs []image.Record
	acls, guard := map[image.AccessControlEntryRecord]bool{}, s.newGuard(img)
	for a := range img.ACLs() {
		acls[withoutID(a)] = true
	}
	for _, r := range settings {
		var outcome tiermsg.SettingOutcome
		p := problem(errcode.InvalidRequest, "a %s record is not a setting", r.Type())
		if tiermsg.IsSetting(r) {
			r, outcome, p = s.restoreSetting(img, r, acls)
		}
		if p == nil && outcome == tiermsg.SettingAdded && r.Type() == image.TypeConfig {
			p = guard.admitConfigs([]image.Record{r})
		}
		result := tiermsg.SettingResult{Outcome: outcome}
		if p != nil {
			result = tiermsg.SettingResult{Outcome: tiermsg.SettingInvalid, Message: p.Message}
			if r.Type() != image.TypeConfig {
				first = cmp.Or(first, problem(p.Code, "cannot restore a setting of type %s: %s", r.Type(), p.Message))
			}
		} else if outcome == tiermsg.SettingAdded && r.Type() == image.TypeConfig {
			configs = append(configs, r)
		} else if outcome == tiermsg.SettingAdded {
			records = append(records, r)
		}
		response.Settings = append(response.Settings, result)
	}
	first = cmp.Or(first, s.checkRestoredGroupACLs(img, records))
	return append(records, s.harden(img, s.settleConfigs(img, configs))...), first
}

// restoreSetting returns the record to write if the outcome is SettingAdded.
func (s *State) restoreSetting(img *image.Image, setting image.Record,
	acls map[image.AccessControlEntryRecord]bool) (image.Record, tiermsg.SettingOutcome, *Problem) {
	switch r := setting.(type) {
	case *image.AccessControlEntryRecord:
		a := withoutID(r)
		if acls[a] {
			return r, tiermsg.SettingPresent, nil
		}
		acls[a], a.ID = true, s.NewID()
		return &a, tiermsg.SettingAdded, checkACL(&kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(a.ResourceType), ResourceName: a.ResourceName,
			ResourcePatternType: kmsg.ACLResourcePatternType(a.PatternType), Principal: a.Principal, Host: a.Host,
			Operation: kmsg.ACLOperation(a.Operation), PermissionType: kmsg.ACLPermissionType(a.PermissionType),
		}, img.Feature(image.MetadataVersion))
	case *image.UserScramCredentialRecord:
		outcome, p := restoreCredential(img, r)
		return r, outcome, p
	case *image.ClientQuotaRecord:
		outcome, p := restoreQuota(img, r)
		return r, outcome, p
	}
	outcome, p := s.restoreConfig(img, setting.(*image.ConfigRecord))
	return setting, outcome, p
}

func outcomeForExisting(same bool) tiermsg.SettingOutcome {
	if same {
		return tiermsg.SettingPresent
	}
	return tiermsg.SettingDifferent
}

func restoreCredential(img *image.Image, r *image.UserScramCredentialRecord) (tiermsg.SettingOutcome, *Problem) {
	if old, ok := img.ScramCredential(r.Name, r.Mechanism); ok {
		return outcomeForExisting(bytes.Equal(old.StoredKey, r.StoredKey)), nil
	}
	return tiermsg.SettingAdded, checkUpsertion(img, &kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: r.Name,
		Mechanism: r.Mechanism, Iterations: r.Iterations, Salt: r.Salt,
		SaltedPassword: slices.Concat(r.StoredKey, r.ServerKey)})
}

func restoreQuota(img *image.Image, r *image.ClientQuotaRecord) (tiermsg.SettingOutcome, *Problem) {
	entity := slices.Clone(r.Entity)
	slices.SortStableFunc(entity, func(a, b image.QuotaEntity) int { return cmp.Compare(a.Type, b.Type) })
	if p := checkEntity(entity); p != nil {
		return tiermsg.SettingInvalid, p
	}
	if q, ok := img.Quota(entity); ok {
		if i := slices.IndexFunc(q.Values, func(v image.QuotaValue) bool { return v.Key == r.Key }); i >= 0 {
			return outcomeForExisting(q.Values[i].ValueBits == r.ValueBits), nil
		}
	}
	return tiermsg.SettingAdded, checkQuota(entity[0].Type == quota.IP, r.Key, r.ValueBits)
}

func (s *State) restoreConfig(img *image.Image, r *image.ConfigRecord) (tiermsg.SettingOutcome, *Problem) {
	if old, ok := img.ConfigValue(r.ResourceType, r.ResourceName, r.Name); ok {
		return outcomeForExisting(old == *r.Value), nil
	}
	if r.ResourceType == image.ResourceBroker && (config.IsListenerKey(r.Name) || config.Secret(r.Name)) {
		return tiermsg.SettingInvalid, problem(errcode.InvalidConfig,
			"listener properties depend on the files and addresses of the brokers, and are not restored")
	}
	of := resource{kmsg.ConfigResourceType(r.ResourceType), r.ResourceName}
	_, p := s.alter(img, of, nil, []change{{r.Name, kmsg.IncrementalAlterConfigOpSet, r.Value}}, 0)
	return tiermsg.SettingAdded, p
}
