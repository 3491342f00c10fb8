package archtest

import (
	"fmt"
	"go/ast"
	"slices"
	"strconv"
	"strings"
)

// allowedImports lists, for each layer, what its packages may import from the others. A layer is a top-level directory
// or a directory of internal, and "" is package main. No layer of the product lists internal/testkit.
var allowedImports = map[string][]string{
	"core":            nil,
	"linearizability": nil,
	"disk":            {"core"},
	"net":             {"core", "disk/vfs"},
	"node":            {"core", "disk", "net"},
	"clientlib":       {"core", "disk", "net", "node"},
	"sim": {"core", "disk", "net", "clientlib", "linearizability", "internal/base/iceberg", "internal/services",
		"internal/admin/cli", "internal/admin/restore/plan"},
	"": {"node/cli", "sim/scenario", "internal/admin/commands"},

	"internal":          nil, // has only a package comment
	"internal/base":     {"core", "net/wire", "clientlib/proto"},
	"internal/services": {"core", "disk", "net", "node", "clientlib", "internal/base"},
	"internal/admin":    {"core", "disk", "net", "node", "clientlib", "docs", "internal/services", "internal/base"},
	"internal/testkit":  {"core", "disk", "net", "node", "clientlib"},

	"docs":              {"core", "clientlib"},
	"bench":             {"core", "disk", "net", "node", "clientlib", "sim", "internal/testkit/testcluster"},
	"internal/checks":   {"clientlib", "internal/testkit"},
	"internal/archtest": nil,
	"internal/limits":   nil,
	"internal/packages": {"node"},
	"internal/compat":   {"core", "node", "clientlib", "internal/testkit"},
}

// extraImports lists what a directory and its subdirectories may import in addition to the imports of their layer.
var extraImports = map[string][]string{
	"clientlib/health":        {"internal/services/mirroring"},
	"clientlib/lag":           {"internal/admin/queues"},
	"clientlib/odradektest":   {"internal/services/registry"},
	"internal/admin/commands": {"sim", "linearizability"},
	"internal/admin/demo":     {"linearizability"},
	"sim/planted":             {"internal/testkit/generated"}, // The product does not link sim/planted.

	"clientlib/odradektest/control":        {"linearizability"},
	"clientlib/odradektest/internal/sweep": {"linearizability", "internal/admin/cli/recordcmd"},

	formatTests:  {"internal/testkit"},
	exampleTests: {"internal/testkit"},
}

// These test libraries are outside internal/testkit, next to the only packages that use them.
const (
	formatTests  = "clientlib/schema/internal/formattest"
	exampleTests = "docs/examples/internal/exampletest"
)

// utilities may be imported by every package that is not pure.
var utilities = []string{"internal/base"}

// testUtilities may be imported by every test.
var testUtilities = []string{"internal", "disk/vfs/memory", "disk/vfs/osfs", "net/codec"}

// coreBasePackages are the subpackages of core that all others may import. Each may import only those that precede it
// in this list.
var coreBasePackages = []string{
	"core/errcode", "core/base/fault", "core/base/limit", "core/record", "core/stream", "core/api", "core/base/coder",
	"core/group/streamsgroup", "core/group/records", "core/tier", "core/mirror", "core/icebergmsg",
	"core/group/progress", "core/base/prng", "core/base/mask", "core/base/timer", "core/image", "core/config",
	"core/security/access", "core/security", "core/security/quota", "core/producer", "core/evidence", "core/contract",
	"core/coordinator", "core/tier/tiermsg", "core/request", "core/controller/demotion", "core/controller/fitness",
	"core/request/tableguard",
}

// coreComponents are the components of a node, from the lowest layer to the highest. Each owns its state, and may
// import the state machines of core and the components that precede it in this list.
var coreComponents = []string{
	"core/env", "core/logdir", "core/cluster/joining", "core/cluster/metadata", "core/cluster/lifecycle",
	"core/replica", "core/replica/remote", "core/roles/leader", "core/roles/follower", "core/roles/assignment",
	"core/roles/shards", "core/roles/shareleader", "core/roles/backup", "core/recording",
}

// coreDrivers are the packages that run the core's state machine, and may therefore import core. Every other package
// imports core/contract instead.
var coreDrivers = []string{"node/runtime", "node/metrics", "node/recorder", "sim/scenario", "sim/cluster", "sim/inject",
	"sim/workload", "sim", "sim/replay", "sim/replay/timeline", "sim/largecluster", "internal/testkit/sharetest"}

// simLayers are the layers of the simulator, from the lowest to the highest. Among package sim and its subpackages, a
// layer may import only simShared and the layers that precede it.
var (
	simLayers = []string{"sim/scenario", "sim/cluster", "sim/inject", "sim/drill", "sim/objectstore", "sim/workload"}
	simShared = []string{"sim/blame", "sim/clock",
		"sim/mark", "sim/oracle", "sim/simnet", "sim/replay", "sim/requests"}
)

// within reports whether a package is a directory or below it.
func within(dir, pkg string) bool { return pkg == dir || strings.HasPrefix(pkg, dir+"/") }

// indexWithin returns the position of the first directory that contains a package, or -1.
func indexWithin(dirs []string, pkg string) int {
	return slices.IndexFunc(dirs, func(dir string) bool { return within(dir, pkg) })
}

func withinAny(dirs []string, pkg string) bool { return indexWithin(dirs, pkg) >= 0 }

// layerOf returns the key of a package in allowedImports.
func layerOf(pkg string) string {
	top, rest, _ := strings.Cut(pkg, "/")
	if top != "internal" || rest == "" {
		return top
	}
	group, _, _ := strings.Cut(rest, "/")
	return top + "/" + group
}

// layersAllow reports whether allowedImports or extraImports permit an import.
func layersAllow(pkg, path string) bool {
	layer := layerOf(pkg)
	if layerOf(path) == layer || withinAny(allowedImports[layer], path) {
		return true
	}
	for dir, extra := range extraImports {
		if within(dir, pkg) && withinAny(extra, path) {
			return true
		}
	}
	return false
}

func (c *checker) imports(f *ast.File) {
	for _, spec := range f.Imports {
		path, _ := strconv.Unquote(spec.Path.Value)
		if modulePath, ok := strings.CutPrefix(path, "odradek/"); ok {
			if reason := c.whyNotImport(modulePath); reason != "" {
				c.add(spec.Pos(), "direction", fmt.Sprintf("%s must not import %s: %s", c.name(), modulePath, reason))
			}
		} else if c.pure != nil && !c.test && !c.pure.allows(path) {
			c.add(spec.Pos(), "imports", "a pure package must not import "+path)
		}
	}
}

// whyNotImport returns the rule that an import of one of the module's packages breaks, or "".
func (c *checker) whyNotImport(path string) string {
	top := layerOf(c.pkg)
	switch {
	case c.test && withinAny(testUtilities, path), c.pure == nil && withinAny(utilities, path):
		return ""
	case c.test && c.pkg == "core/group" && path == "core/share/sharecoordinator":
		return "" // the tests of share groups use the real share coordinator
	case c.test && c.pkg == "core/replica/partition" && path == "core/controller":
		return "" // the exhaustive search of replication uses the real controller
	case !c.test && (path == formatTests || path == exampleTests):
		return "only tests import a test library"
	case !layersAllow(c.pkg, path):
		return "imports between layers point downward"
	case path == "core" && c.pkg != "core" && !slices.Contains(coreDrivers, c.pkg):
		return "only its carriers do, others import core/contract"
	case c.pure != nil && !c.test && pureGroupOf(path) == nil && !withinAny(deterministic, path):
		return "a pure package imports only pure packages"
	case top == "core" && !coreOrderAllows(c.pkg, path):
		return "machines of core know only what lies below them"
	case top == "sim" && within("sim", path) && !simOrderAllows(c.pkg, path):
		return "a layer of the simulator imports only the layers below it"
	}
	return ""
}

func coreOrderAllows(pkg, path string) bool {
	if pkg == "core" || pkg == path || within(path, pkg) && !slices.Contains(coreComponents, path) {
		return true
	}
	if componentIndex, other := slices.Index(coreComponents, pkg),
		slices.Index(coreComponents, path); componentIndex >= 0 && other < componentIndex {
		return true
	}
	to, from := slices.Index(coreBasePackages, path), slices.Index(coreBasePackages, pkg)
	return to >= 0 && (from < 0 || to <= from)
}

func simOrderAllows(pkg, path string) bool {
	from, to := indexWithin(simLayers, pkg), indexWithin(simLayers, path)
	return from < 0 || withinAny(simShared, path) || to >= 0 && to <= from
}
