package houserules

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// readsForClients are the packages of core, apart from the lowest layers, that an application may compile with the
// client.
var readsForClients = []string{
	"core/properties", // parses configuration files
	"core/query",      // net/wire reads the metadata with it
	"core/share",      // has the format of a tagged field
}

// decidingImports returns the packages of core that a package imports, directly or not, and that the client must not.
func decidingImports(t *testing.T, pkg string) (deciding []string) {
	t.Helper()
	out, err := exec.Command("go", "list", "-deps", "odradek/"+pkg).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range strings.Fields(string(out)) {
		ours, ok := strings.CutPrefix(path, "odradek/")
		if ok && within("core", ours) && !slices.Contains(low, ours) && !slices.Contains(readsForClients, ours) {
			deciding = append(deciding, ours)
		}
	}
	return deciding
}

func TestClientCompilesNoDecisionsOfTheBroker(t *testing.T) {
	if found := decidingImports(t, "clientlib"); len(found) > 0 {
		t.Errorf("clientlib imports %v; move what it needs into a low package of core", found)
	}
	if found := decidingImports(t, "node/runtime"); !slices.Contains(found, "core/controller") {
		t.Errorf("the rule does not find the controller among the imports of a node: %v", found)
	}
}
