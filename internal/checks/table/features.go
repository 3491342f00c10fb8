package table

import (
	"regexp"
	"slices"
	"strings"
)

// Parts of the patterns in featurePaths.
const (
	storagePaths     = `^disk/(segment|store|vfs)/|^core/(stream|logdir|replica/repair)/`
	hostPaths        = `^disk/store/|^net/tcp/|^node/runtime/`
	replicationPaths = `^core/([^/]+$|(roles/(leader|follower)|replica|producer|cluster/lifecycle)/)`
	protocolPaths    = `^core/(api|request|errcode|security/access)/|^net/wire/`
	groupPaths       = `^core/(group|coordinator|roles/(shards|assignment))/`
	clientSidePaths  = `^(clientlib|internal/(admin|services/(registry|httpproxy)|base/poll|` +
		`testkit/(nodes|reconfiguretest|streamstest)))/.*\.go$`
)

// featurePaths matches, for each feature of a long row, the paths of the files that implement or test it.
var featurePaths = compilePatterns(map[string]string{
	"apply":  `apply`,
	"backup": `backup|restore|^disk/object/|/tiercheck/`,
	"client-matrix": protocolPaths + "|" + groupPaths + "|" + replicationPaths +
		`|^core/controller/|/availability/|^internal/e2e/(ledger/|clients/.*matrix)`,
	"clients": protocolPaths + "|" + groupPaths +
		`|^net/|^core/security/|^internal/e2e/([^/]+$|browser/|idp/)|/console/`,
	"compatibility":   `^internal/compat/|/formats/|^core/(image|config|contract|base/coder)/|/records/|/cli/`,
	"concurrency":     hostPaths + `|^internal/testkit/seeded/`,
	"configuration":   `^core/(config|base/properties)/|^node/settings/`,
	"connect":         groupPaths + `|^internal/e2e/compacted_test\.go$|/gotests/`,
	"containers":      `compose-|containers|/docker\.md$|^internal/packages/(files/)?image|/(applyfile|cgroup)\.go$`,
	"corruption":      storagePaths + `|^core/record/`,
	"debezium":        `debezium|/cmd/apps/`,
	"flight-recorder": `record(er|ing)|^core/(contract|base/mask)/|^sim/replay/`,
	"flink":           `flink|/cmd/apps/`,
	"full-disk":       storagePaths + `|^node/reserve/|/safety/`,
	"fuzz":            `fuzz|^net/(wire|codec|sasl)/|^core/record/|/formats/|^internal/base/input/|^clientlib/schema/`,
	"go-client":       `^clientlib/([^/]+$|proto/)|/client(check|race)/`,
	"half-dead": `demot|handover|fitness|withdrawn|availability|deadman|slowdisk|/(probes|waits)\.go$|` +
		`^net/tcp/(reset|listening)`,
	"helm":            `/chart/`,
	"history":         replicationPaths + `|^linearizability/|/histor(y|ies)/`,
	"iceberg":         `iceberg|tablehold`,
	"kafka-suite":     protocolPaths + "|" + groupPaths + `|^core/(controller|txn)/|/suite/`,
	"kubernetes":      `kubernetes|/pods/`,
	"latency":         hostPaths + `|/stalls/`,
	"leader-changes":  `^core/(producer/|roles/leader/(produce|sequencegap))|/availability/`,
	"lint":            `^internal/e2e/.*\.go$|^internal/lint\.txt|^scripts/(lint|tools\.)`,
	"migration":       `^disk/segment/|^core/(image|cluster/joining)/|^node/(dump|doctor)/|/(beside|dumpcheck)/`,
	"mirroring":       `mirror`,
	"mirrormaker":     protocolPaths + `|^internal/e2e/([^/]*mirror|compacted_test\.go$)|/gotests/`,
	"mutation":        `planted|^sim/oracle/`,
	"operator":        `/operator/`,
	"packages":        `^internal/packages/|^scripts/package`,
	"performance":     hostPaths + `|^bench/`,
	"platforms":       `_(linux|darwin|windows|unix|other)\.go$|portable|^disk/vfs/osfs/|^internal/base/system/`,
	"power-loss":      storagePaths + `|/(powerloss|writepath)/`,
	"protocol":        protocolPaths + `|/differ/`,
	"quorum":          `^core/cluster/(quorum|metadata|joining)/|voter|/beside/`,
	"quotas":          `quota`,
	"race":            hostPaths + "|" + clientSidePaths + `|^node/.*\.go$`,
	"reassignment":    `/(moves|balance|relocate|healing)/|^core/controller/|/scaling\.md$|cruise`,
	"restore":         `restore|diagnos|^core/evidence/|^clientlib/health/|/trouble/`,
	"schema-registry": `schema|registry|avro`,
	"share-groups":    `shar(e|ing)|/queues|/beside/`,
	"simulator":       `^(core|sim|disk/segment|net/wire|clientlib/proto)/`,
	"slow-network":    `^net/tcp/|^core/replica/fetcher/`,
	"streams":         `streams|^core/txn/|/gotests/`,
	"test-broker":     `/odradektest/|kits|/examples/invoices/|/delivery_test\.go$`,
	"tiered-storage":  `tier|^core/replica/remote/|^disk/object/|^node/runtime/objects/|/awskeys/|azure`,
	"tooling":         `^scripts/kafka-jars|/kafkaclasses/`,
	"tools":           protocolPaths + `|/toolscheck/|/protocol\.md$`,
	"torture": replicationPaths + "|" + hostPaths + "|" + storagePaths +
		`|^core/(cluster/quorum|controller|group)/|/torture/`,
	"transactions": `txn|^core/producer/`,
	"unit":         `\.go$|/testdata/`,
})

var (
	// commonPaths affect every row, and commonE2EPaths every end-to-end row.
	commonPaths    = regexp.MustCompile(`^go\.(mod|sum)$`)
	commonE2EPaths = regexp.MustCompile(`^internal/(testkit/testcluster/|e2e/(go\.mod|harness/|brokers/|cmd/main\.go))`)
)

func compilePatterns(patterns map[string]string) map[string]*regexp.Regexp {
	compiled := map[string]*regexp.Regexp{}
	for feature, pattern := range patterns {
		compiled[feature] = regexp.MustCompile("(?i)" + pattern)
	}
	return compiled
}

// AffectedBy reports whether a file belongs to one of the row's features, or is a script that the row runs.
func (c Check) AffectedBy(path string) bool {
	return commonPaths.MatchString(path) ||
		commonE2EPaths.MatchString(path) && strings.Contains(c.Command, "e2e") ||
		strings.HasPrefix(path, "scripts/") && c.runsScript(path) ||
		slices.ContainsFunc(c.Features, func(feature string) bool {
			return featurePaths[feature] != nil && featurePaths[feature].MatchString(path)
		})
}

// runsScript includes the probes, because their scripts choose the versions of Kafka and of the clients.
func (c Check) runsScript(path string) bool {
	return strings.Contains(c.Command, path) ||
		slices.ContainsFunc(c.Needs, func(tool *Tool) bool { return strings.Contains(tool.Probe, path) })
}
