package archtest

import (
	"slices"
	"strings"
)

// pureImports are the packages outside the module that all pure (deterministic, I/O-free) code may import. None of them
// reads a clock, blocks, or keeps hidden state.
var pureImports = []string{"bytes", "cmp", "encoding/base64", "encoding/binary", "errors", "fmt", "hash", "hash/crc32",
	"iter", "math", "math/bits", "net/netip", "regexp", "regexp/syntax", "slices", "sort", "strconv", "strings",
	"unicode", "unicode/utf8", "unicode/utf16", "crypto/sha256", "crypto/sha512", "crypto/hmac", "crypto/pbkdf2",
	"crypto/subtle", "github.com/twmb/franz-go/pkg/kmsg", "github.com/cespare/xxhash/v2"}

// pureGroup is a set of pure directories, with what they may import in addition to pureImports.
type pureGroup struct {
	dirs  string // separated by spaces
	extra string // separated by spaces; a final * matches any suffix
}

// purePackages lists the pure directories, including their subdirectories. The first match counts.
var purePackages = []pureGroup{
	{"core/base/fault", "path runtime"}, // records the call stack of an error
	{"sim/blame", "runtime"},            // reads the call stack of a panic
	{"disk/vfs/memory", "io"},
	// Turns a memory fault into a panic, which only a real disk can cause.
	{"disk/internal/mapped", "runtime/debug"},
	// only compares weak pointers with live ones, which garbage collection cannot affect
	{"net/wire", "weak"},
	{"core/security/access", "maps"}, // only clones maps
	{"core disk/vfs clientlib/proto clientlib/balance internal/admin/retention", ""},
	// Needs sync, because two Dir values share a list of logs, and a segment swap and a group commit report failures
	// to each other.
	{"disk/segment disk/internal", "io path sync sync/atomic"},
	{"disk/object", "io path context sync crypto/aes crypto/cipher crypto/hkdf"},
	{"net/codec", "io sync compress/gzip github.com/klauspost/compress/* github.com/pierrec/lz4/*"},
	// Needs sync/atomic, because views share digests that are computed on first use.
	{"internal/services/registry/state", "crypto/md5 encoding/hex encoding/json maps sync/atomic"},
	{"internal/admin/restore/plan internal/admin/apply/plan", "context maps"},
	{"internal/admin/operator/planner internal/admin/diagnosis", ""},
	{"internal/services/healing internal/base/input/shell", ""},
	{"internal/services/mirroring", "maps"},
	{"internal/services/iceberg/writer internal/services/iceberg/kafkalog", "context encoding/json io path"},
	// Reflection checks responses and metadata of any type.
	{"sim/drill sim/oracle/model sim/oracle/imagesum",
		"io path reflect maps encoding/hex encoding/json encoding/json/v2"},
	{"sim", "io path context"},
}

// notPure are the exceptions below the pure directories.
var notPure = []string{"core/recording/values", "disk/vfs/osfs", "disk/vfs/filecache", "disk/object/progress",
	"disk/object/s3", "disk/object/filestore", "disk/object/connect", "disk/object/storetest", "disk/object/azure",
	"internal/admin/retention/live", "sim/cli", "sim/rehearse", "sim/replay/timeline", "sim/releases", "sim/planted",
	"internal/services/mirroring/host", "internal/services/mirroring/metrics", "internal/services/healing/host"}

// deterministic packages do not follow the purity rules, but pure code may import them.
var deterministic = []string{"core/recording/values", "disk/object/progress", "internal/base/units", "linearizability",
	"internal/base/iceberg/columns", "internal/base/iceberg/values", "internal/services/iceberg/rows",
	"internal/services/iceberg/table", "internal/services/iceberg/datafile"}

// pureGroupOf returns nil for a package that is not pure.
func pureGroupOf(pkg string) *pureGroup {
	for i, group := range purePackages {
		if withinAny(strings.Fields(group.dirs), pkg) && !withinAny(notPure, pkg) {
			return &purePackages[i]
		}
	}
	return nil
}

func (g *pureGroup) allows(path string) bool {
	return slices.Contains(pureImports, path) || slices.ContainsFunc(strings.Fields(g.extra), func(extra string) bool {
		prefix, wildcard := strings.CutSuffix(extra, "*")
		return path == extra || wildcard && strings.HasPrefix(path, prefix)
	})
}
