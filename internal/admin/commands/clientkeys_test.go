package commands

import (
	"bytes"
	"regexp"
	"slices"
	"testing"

	"odradek/node/configref"
)

// TestClientPropertiesAreDocumented: the configuration reference has exactly the keys that -X accepts.
func TestClientPropertiesAreDocumented(t *testing.T) {
	var out bytes.Buffer
	cmd := Root(nil)
	cmd.SetOut(&out)
	cmd.SetArgs([]string{"topic", "list", "-X", "help"})
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}
	accepted := regexp.MustCompile(`(?m)^[a-z][a-z.]+`).FindAllString(out.String(), -1)
	var documented []string
	for _, p := range configref.All() {
		if p.Scope == configref.Client {
			documented = append(documented, p.Key)
		}
	}
	if !slices.Equal(accepted, documented) {
		t.Errorf("-X help lists\n%v\nbut node/configref has\n%v", accepted, documented)
	}
}
