package tiercmd_test

import (
	"strings"
	"testing"

	"odradek/core/config"
)

func TestWhichRestoresMakeTheRegistrySkipIDs(t *testing.T) {
	const listener = "schema.registry.listener=127.0.0.1:0"
	store := t.TempDir()
	old := start(t, 1, store, backup)
	old.run("topic create plain")
	old.run("topic create own-schemas -c cleanup.policy=compact")
	old.createRestorePoint()
	for _, c := range []struct {
		setting, flags string
		skips          bool
	}{
		{"schema.registry.topic=own-schemas", "", true},
		{"schema.registry.topic=own-schemas", " --topic own-schemas", true},
		{"schema.registry.topic=own-schemas", " --topic own-schemas=copy", false},
		{listener, "", true},
		{listener, " --topic plain", false},
		{"schema.registry.listener=", "", false},
	} {
		restored := start(t, 1, store, c.setting)
		restored.run("restore FROM" + c.flags)
		out := restored.run("config describe --brokers")
		if strings.Contains(out, config.RegistryRestoredKey) != c.skips {
			t.Errorf("with %s, restore%s sets:\n%s", c.setting, c.flags, out)
		}
	}
}
