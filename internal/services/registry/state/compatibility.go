package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// differences compares a candidate with earlier versions, latest first, and stops at the first incompatible one.
func (v *View) differences(c *candidate, earlier []*Version, config Config) ([]string, *Error) {
	level, transitive := strings.CutSuffix(config.Level, "_TRANSITIVE")
	if level == "NONE" {
		return nil, nil
	}
	for _, version := range slices.Backward(earlier) {
		found, err := v.compare(c, version, level, config.Policy)
		if err != nil {
			return nil, invalidSchema("cannot compare it with version %d: %v", version.Number, err)
		}
		if len(found) > 0 || !transitive {
			return found, nil
		}
	}
	return nil, nil
}

func (v *View) compare(c *candidate, version *Version, level, policy string) (all []string, err error) {
	if version.Type != c.Type {
		return []string{fmt.Sprintf("version %d has the schema type %s, not %s",
			version.Number, version.Type, c.Type)}, nil
	}
	old, err := v.parse(version)
	if err != nil {
		return nil, err
	}
	for _, direction := range []struct {
		level, format  string
		reader, writer Parsed
	}{
		{"BACKWARD", "the new schema cannot read data of version %d: %s", c.parsed, old},
		{"FORWARD", "version %d cannot read data of the new schema: %s", old, c.parsed},
	} {
		if level != direction.level && level != "FULL" {
			continue
		}
		found, err := direction.reader.Differences(direction.writer, policy)
		if err != nil {
			return nil, err
		}
		for _, difference := range found {
			all = append(all, fmt.Sprintf(direction.format, version.Number, difference))
		}
	}
	return all, nil
}

func (d *decision) checkCompatibility() *Error {
	r := &d.request
	earlier := d.view.history(r.Subject, false)
	if r.Version > 0 || r.Version == Latest && len(earlier) > 0 {
		version, err := d.findVersion(false)
		if err != nil {
			return versionNotFound(r.Subject, r.Version)
		}
		earlier = []*Version{version}
	}
	c, err := d.parseCandidate()
	if err == nil && cmp.Or(c.rejected, c.invalid) != nil && d.view.match(earlier, c) == nil {
		err = d.rejection(c)
	}
	if err == nil {
		d.response.Differences, err = d.view.differences(c, earlier, d.view.effectiveConfig(r.Subject))
	}
	if err != nil && err.Code == InvalidSchema && r.Verbose {
		d.response.Differences, err = []string{err.Message}, nil
	}
	return err
}
