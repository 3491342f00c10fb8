package writer

import (
	"fmt"
	"path"
	"strconv"
	"strings"
)

type fileKind uint8

const (
	appendedFile fileKind = iota
	mergedFile
	manifestFile
	manifestListFile
)

// Manifests have their own directory, because the file catalog lists metadata/ at each commit.
const (
	dataDirectory     = "data/"
	manifestDirectory = "metadata/manifests/"
)

var fileForms = [...]struct{ directory, suffix string }{
	appendedFile:     {dataDirectory, ".parquet"},
	mergedFile:       {dataDirectory, "-merged.parquet"},
	manifestFile:     {manifestDirectory, "-manifest.avro"},
	manifestListFile: {manifestDirectory, "-list.avro"},
}

// fileName identifies a file of the current table UUID and generation.
type fileName struct {
	sequence int64 // only the snapshot with this sequence number can add the file
	random   uint64
	kind     fileKind
}

func (v *view) namePrefix() string {
	return fmt.Sprintf("%s-g%d-s", v.metadata.UUID, v.progress.Generation)
}

func (v *view) key(n fileName) string {
	form := fileForms[n.kind]
	return fmt.Sprintf("%s%s%s%010d-%016x%s", v.directory, form.directory, v.namePrefix(), n.sequence, n.random,
		form.suffix)
}

// newFile returns the URI of a file for the next snapshot.
func (v *view) newFile(kind fileKind) string {
	return v.Files.URI(v.key(fileName{v.metadata.LastSequence + 1, v.Random(), kind}))
}

// isOwnFile reports whether a writer has created a file, in any generation.
func (v *view) isOwnFile(uri string) bool {
	return strings.HasPrefix(path.Base(uri), v.metadata.UUID+"-g")
}

// parseName recognizes a file by its base name alone, so the spelling of its URI does not matter.
func (v *view) parseName(uri string) (fileName, bool) {
	rest, own := strings.CutPrefix(path.Base(uri), v.namePrefix())
	digits, rest, _ := strings.Cut(rest, "-")
	sequence, err := strconv.ParseInt(digits, 10, 64)
	if !own || err != nil || len(rest) < 16 {
		return fileName{}, false
	}
	random, err := strconv.ParseUint(rest[:16], 16, 64)
	for kind, form := range fileForms {
		if err == nil && rest[16:] == form.suffix {
			return fileName{sequence, random, fileKind(kind)}, true
		}
	}
	return fileName{}, false
}
