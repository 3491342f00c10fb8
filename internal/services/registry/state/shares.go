package state

import (
	"cmp"
	"strings"
)

// Limits on the resources that all users share, in addition to Options.MaxTotalBytes.
const (
	sharedVersions = 500_000
	sharedSettings = 100_000
	// sharedContextBytes keeps the highest IDs of all contexts within one record.
	sharedContextBytes = 512 << 10
	contextOverhead    = 16
)

// isAdministrator reports whether the caller may configure the whole registry.
func (d *decision) isAdministrator() bool { return d.allows(AlterConfigs, "") }

// usage measures the use of a shared resource: by all users together, and by the subjects that the caller can modify.
type usage struct{ all, own int64 }

func (u *usage) add(amount int64, own bool) {
	if u.all += amount; own {
		u.own += amount
	}
}

// checkLimit returns an error if the caller's usage would exceed the amount that is currently free. A single user can
// therefore use about half of the limit at most.
func (u usage) checkLimit(more, limit int64, what, fix string) *Error {
	if u.own+more > limit-u.all {
		return Errorf(NotPermitted, "Your subjects have used their share of the registry's %s: they have %d, and "+
			"%d of %d remain for all users. %s", what, u.own, max(limit-u.all, 0), limit, fix)
	}
	return nil
}

// checkVersionShare enforces the caller's share of the limits on versions and schema text. It counts the subjects that
// the caller may write.
func (d *decision) checkVersionShare(version *Version) *Error {
	stats, limit, size := d.view.stats, d.view.options.MaxTotalBytes, int64(version.size())
	if stats.Bytes+size <= limit/2 && stats.Versions < sharedVersions/2 || d.isAdministrator() {
		return nil
	}
	var bytes, versions usage
	subject, own := "", false
	for v := range d.view.versions.all() {
		if v.Subject != subject {
			subject, own = v.Subject, d.allows(Write, v.Subject)
		}
		bytes.add(int64(v.size()), own)
		versions.add(1, own)
	}
	const fix = "Delete unused versions permanently."
	return cmp.Or(bytes.checkLimit(size, limit, "bytes of schema text", fix),
		versions.checkLimit(1, sharedVersions, "versions", fix))
}

// checkContextShare enforces the caller's share of the limit on contexts. It counts the contexts in which the caller
// may write a subject with the requested name.
func (d *decision) checkContextShare() *Error {
	context, name := SplitSubject(d.request.Subject)
	if d.view.maxID(context) > 0 || d.isAdministrator() {
		return nil
	}
	var bytes usage
	for used := range d.view.maxIDs.all() {
		bytes.add(int64(len(used.context)+contextOverhead),
			strings.HasPrefix(used.context, ".") && d.allows(Write, joinSubject(used.context, name)))
	}
	return bytes.checkLimit(int64(len(context)+contextOverhead), sharedContextBytes, "bytes of context names",
		"Use an existing context.")
}

// checkSettingShare enforces the caller's share of the limit on configs and modes. It counts the subjects that the
// caller may configure.
func (d *decision) checkSettingShare(kind string) *Error {
	if d.view.setting(kind, d.request.Subject) != nil || d.isAdministrator() {
		return nil
	}
	var settings usage
	for range d.view.settings.all() {
		settings.all++
	}
	if settings.all < sharedSettings/2 {
		return nil
	}
	for s := range d.view.settings.all() {
		if s.key.kind != keyContext && d.allows(AlterConfigs, s.key.subject) {
			settings.own++
		}
	}
	return settings.checkLimit(1, sharedSettings, "configs and modes", "Delete those of unused subjects.")
}
