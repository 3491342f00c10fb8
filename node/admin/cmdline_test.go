package admin

import (
	"slices"
	"testing"
)

// The command line that scrapers can read has the node's flags, but none of their values.
func TestCommandLineWithoutValues(t *testing.T) {
	args := []string{"/usr/bin/odradek", "serve", "--set", "ssl.keystore.password=hunter2", "--set=ssl.key.password=hunter3", "--config", "/etc/hunter4", "-v"}
	want := []string{"/usr/bin/odradek", "serve", "--set", "ssl.keystore.password=…", "--set=…", "--config", "…", "-v"}
	if got := withoutValues(args); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
