package archtest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// coreAllowedInClient lists the packages of core, apart from the lowest layers, that the client library may depend on.
var coreAllowedInClient = []string{
	"core/base/properties", // parses configuration files
	"core/request/query",   // net/wire uses it to read metadata
	"core/share",           // defines the format of a tagged field
}

// forbiddenCoreImports returns the packages of core that a package imports, directly or indirectly, and that the client
// library must not depend on.
func forbiddenCoreImports(t *testing.T, pkg string) (deciding []string) {
	t.Helper()
	out, err := exec.Command("go", "list", "-deps", "odradek/"+pkg).Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range strings.Fields(string(out)) {
		ours, ok := strings.CutPrefix(path, "odradek/")
		if ok && within("core", ours) && !slices.Contains(coreBasePackages, ours) &&
			!slices.Contains(coreAllowedInClient, ours) {
			deciding = append(deciding, ours)
		}
	}
	return deciding
}

func TestClientCompilesNoDecisionsOfTheBroker(t *testing.T) {
	if found := forbiddenCoreImports(t, "clientlib"); len(found) > 0 {
		t.Errorf("clientlib imports %v; move what it needs into a low package of core", found)
	}
	if found := forbiddenCoreImports(t, "node/runtime"); !slices.Contains(found, "core/controller") {
		t.Errorf("the rule does not find the controller among the imports of a node: %v", found)
	}
}
