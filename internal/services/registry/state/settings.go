package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	modeReadWrite = "READWRITE"
	modeReadOnly  = "READONLY"
	modeOverride  = "READONLY_OVERRIDE"
	modeImport    = "IMPORT"
)

var (
	modes  = []string{modeReadWrite, modeReadOnly, modeOverride, modeImport}
	levels = []string{"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL",
		"FULL_TRANSITIVE"}
)

// Config is the configuration of a subject, a context or the registry. An empty field is not set.
type Config struct {
	Alias     *string `json:"alias,omitempty"`
	Normalize *bool   `json:"normalize,omitempty"`
	Level     string  `json:"compatibilityLevel,omitempty"`
	Policy    string  `json:"compatibilityPolicy,omitempty"`
}

func (c Config) hasAlias() bool   { return c.Alias != nil && *c.Alias != "" }
func (c Config) normalizes() bool { return c.Normalize != nil && *c.Normalize }

// setting is the value of a CONFIG, MODE or CONTEXT record.
type setting struct {
	key    recordKey
	config Config
	mode   string
	raw    string
}

func decodeSetting(key recordKey, value []byte) (*setting, error) {
	var fields struct {
		Config
		Mode string `json:"mode"`
	}
	switch err := json.Unmarshal(value, &fields); {
	case err != nil:
		return nil, err
	case key.kind == keyMode && !slices.Contains(modes, fields.Mode):
		return nil, fmt.Errorf("unknown mode %.40q", fields.Mode)
	case fields.Level != "" && !slices.Contains(levels, fields.Level):
		return nil, fmt.Errorf("unknown compatibility level %.40q", fields.Level)
	}
	return &setting{key, fields.Config, fields.Mode, string(value)}, nil
}

func (v *View) setting(kind, scope string) *setting {
	return v.settings.first(func(s *setting) int { return s.key.compare(recordKey{kind: kind, subject: scope}) })
}

// enclosingScopes returns the scopes whose settings apply to a subject, most specific first.
func enclosingScopes(subject string) [4]string {
	if subject == globalContext {
		return [4]string{subject, subject, subject, subject}
	}
	return [4]string{subject, joinSubject(contextOf(subject), ""), "", globalContext}
}

func (v *View) effectiveConfig(subject string) (config Config) {
	for i, scope := range enclosingScopes(subject) {
		if s := v.setting(keyConfig, scope); s != nil {
			config.Level, config.Policy = cmp.Or(config.Level, s.config.Level), cmp.Or(config.Policy, s.config.Policy)
			config.Normalize = cmp.Or(config.Normalize, s.config.Normalize)
			if i == 0 {
				config.Alias = s.config.Alias
			}
		}
	}
	config.Level = cmp.Or(config.Level, v.options.Level)
	return config
}

func (v *View) effectiveMode(subject string) (mode string) {
	for _, scope := range enclosingScopes(subject) {
		if s := v.setting(keyMode, scope); s != nil && (mode == "" || s.mode == modeOverride) {
			mode = s.mode
		}
	}
	return cmp.Or(mode, modeReadWrite)
}

func (d *decision) requireWritable() *Error {
	if mode := d.view.effectiveMode(d.request.Subject); mode == modeReadOnly || mode == modeOverride {
		return Errorf(NotPermitted, "%s is in read-only mode (%s); set the mode to READWRITE first.",
			describeScope(d.request.Subject), mode)
	}
	return nil
}

// readSetting returns the scope's own setting, or nil if the request asks for the effective value. Every user may read
// the defaults of a context and of the registry, because they apply to that user's subjects.
func (d *decision) readSetting(kind string, missing int) (*setting, *Error) {
	r := &d.request
	if _, name := SplitSubject(r.Subject); name != "" && !d.allows(AlterConfigs, r.Subject) {
		if err := d.require(Describe, r.Subject); err != nil {
			return nil, err
		}
	}
	if r.Subject == "" || r.DefaultToGlobal {
		return nil, nil
	}
	if own := d.view.setting(kind, r.Subject); own != nil {
		return own, nil
	}
	return nil, Errorf(missing, "%s has no %s of its own; to read the inherited one, add defaultToGlobal=true.",
		describeScope(r.Subject), strings.ToLower(kind))
}

func (d *decision) getConfig() *Error {
	own, err := d.readSetting(keyConfig, ConfigNotFound)
	if d.response.Config = d.view.effectiveConfig(d.request.Subject); own != nil {
		d.response.Config = own.config
	}
	return err
}

func (d *decision) getMode() *Error {
	own, err := d.readSetting(keyMode, ModeNotFound)
	if d.response.Mode = d.view.effectiveMode(d.request.Subject); own != nil {
		d.response.Mode = own.mode
	}
	return err
}

func (d *decision) setConfig() *Error {
	subject, update := d.request.Subject, d.request.Config
	update.Level, update.Policy = strings.ToUpper(update.Level), strings.ToUpper(update.Policy)
	if err := cmp.Or(checkScope(subject), update.check(subject), d.requireWritable(),
		d.checkSettingShare(keyConfig)); err != nil {
		return err
	}
	type object = map[string]json.RawMessage
	fields := object{}
	if own := d.view.setting(keyConfig, subject); own != nil {
		maps.Copy(fields, decoded[object](own.raw)) // keep unknown fields, for a rollback to another registry
	}
	maps.Copy(fields, decoded[object](string(marshal(update))))
	if !update.hasAlias() && update.Alias != nil {
		delete(fields, "alias")
	}
	if subject != "" {
		fields["subject"] = marshal(subject)
	}
	d.writeSetting(keyConfig, marshal(fields))
	d.response.Config = update
	return nil
}

func (c Config) check(scope string) *Error {
	switch _, name := SplitSubject(scope); {
	case c == Config{} || c.Level != "" && !slices.Contains(levels, c.Level):
		return Errorf(InvalidLevel, `Invalid compatibility level %.40q; set "compatibility" to one of %s.`, c.Level,
			strings.Join(levels, ", "))
	case c.Policy != "" && c.Policy != "STRICT" && c.Policy != "LENIENT":
		return Errorf(InvalidLevel, "Invalid compatibility policy %.40q; use STRICT or LENIENT.", c.Policy)
	case c.hasAlias() && name == "":
		return Errorf(NotPermitted, "Only a subject can be an alias; use PUT /config/SUBJECT.")
	case c.hasAlias():
		return checkScope(*c.Alias)
	}
	return nil
}

func (d *decision) setMode() *Error {
	r := &d.request
	mode := strings.ToUpper(r.Mode)
	if !slices.Contains(modes, mode) {
		return Errorf(InvalidMode, "Invalid mode %.40q; use one of %s.", r.Mode, strings.Join(modes, ", "))
	}
	if err := cmp.Or(checkScope(r.Subject), d.checkSettingShare(keyMode)); err != nil {
		return err
	}
	if mode == modeImport && !r.Force && d.view.effectiveMode(r.Subject) != modeImport {
		for version := range d.view.inScope(r.Subject) {
			if !version.Deleted {
				return Errorf(NotPermitted, "%s already has schemas; add force=true to switch to IMPORT mode.",
					describeScope(r.Subject))
			}
		}
	}
	d.writeSetting(keyMode, marshal(modeValue{r.Subject, mode}))
	d.response.Mode = mode
	return nil
}

func (d *decision) deleteConfig() *Error {
	d.response.Config = d.view.effectiveConfig(d.request.Subject)
	return cmp.Or(d.requireWritable(), d.deleteSetting(keyConfig))
}

func (d *decision) deleteMode() *Error {
	d.response.Mode = d.view.effectiveMode(d.request.Subject)
	return d.deleteSetting(keyMode)
}

func (d *decision) deleteSetting(kind string) *Error {
	if d.removeSetting(kind); len(d.records) == 0 && d.request.Subject != "" {
		return Errorf(SubjectNotFound, "%s has no %s to delete.",
			describeScope(d.request.Subject), strings.ToLower(kind))
	}
	return nil
}

func (d *decision) writeSetting(kind string, value []byte) {
	if own := d.view.setting(kind, d.request.Subject); own == nil || own.raw != string(value) {
		d.write(recordKey{kind: kind, subject: d.request.Subject}, value)
	}
}

func (d *decision) removeSetting(kind string) {
	if own := d.view.setting(kind, d.request.Subject); own != nil {
		d.write(own.key, nil)
	}
}
