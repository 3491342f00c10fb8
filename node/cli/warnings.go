package cli

import (
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/internal/base/input/propertyfile"
	"odradek/internal/base/input/textfile"
	"odradek/node/settings"
)

// logConfigWarnings logs the settings that have no effect, and the valid settings that risk data loss. It is called
// once at startup.
func logConfigWarnings(log *slog.Logger, file string, given *settings.Settings, cfg *config.Node) {
	entries := given.Entries()
	inert := config.Inert(entries)
	if len(inert) > 0 {
		log.Info("configuration keys of Kafka's that have no effect here", "keys", strings.Join(inert, ","))
	}
	if guards := config.Unprotected(inert); len(guards) > 0 {
		log.Warn("configuration keys of security have no effect here: look whether the node is protected without them",
			"keys", strings.Join(guards, ","))
	}
	if unknown := config.Foreign(entries); len(unknown) > 0 {
		log.Warn("configuration keys that neither Kafka nor Odradek knows are passed over: plug-ins do not run here",
			"keys", strings.Join(unknown, ","))
	}
	if len(given.Twice) > 0 {
		log.Warn("configuration keys stand in the file twice, with two values: the last counts", "keys",
			strings.Join(given.Twice, ","))
	}
	if len(given.LostBackslash) > 0 {
		log.Warn("backslash-dropped", "keys", strings.Join(given.LostBackslash, ","),
			"hint", "a properties file drops a single backslash: write two to keep one")
	}
	for _, w := range propertyWarnings(given, cfg) {
		if w.Problem != propertyfile.LostBackslash || w.Path != file { // otherwise backslash-dropped has reported it
			log.Warn("suspicious-property", "file", w.Path, "line", w.Line, "key", w.Key,
				"reason", "the value "+w.Problem, "hint", w.Fix)
		}
	}
	if given.JaasSkipped != "" {
		log.Warn("jaas-file-skipped", "reason", given.JaasSkipped)
	}
	if len(given.Ignored) > 0 {
		log.Warn("variables that name no configuration key are ignored", "variables", strings.Join(given.Ignored, ","))
	}
	for _, risk := range cfg.Risks() {
		log.Warn("this configuration may lose data", "key", risk.Key, "value", risk.Value, "why", risk.Why)
	}
}

const maxPropertiesBytes = 4 << 20

// propertyWarnings checks all properties files of a node. The component that uses a file reports if it is unreadable.
func propertyWarnings(given *settings.Settings, cfg *config.Node) []propertyfile.Warning {
	warnings := slices.Clone(given.Warnings)
	if path := cfg.Iceberg.CatalogFile; path != "" {
		text, _ := textfile.ReadUnchecked(path, maxPropertiesBytes)
		warnings = append(warnings, propertyfile.CheckLiteral(path, text)...)
	}
	if dir := cfg.Mirror.Dir; dir != "" {
		sources, _ := filepath.Glob(filepath.Join(dir, "*.properties"))
		for _, path := range sources {
			text, _ := textfile.ReadUnchecked(path, maxPropertiesBytes)
			warnings = append(warnings, propertyfile.Check(path, text)...)
		}
	}
	return warnings
}
