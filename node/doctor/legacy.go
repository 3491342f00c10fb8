package doctor

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// legacyFormats reports the partitions in a log directory that hold messages of format 0 or 1. It
// reads only the first message of each partition, because Kafka has not written these formats since
// it introduced format 2, unless an operator downgraded the topic.
func legacyFormats(dir string) []Finding {
	const named = 3
	entries, _ := os.ReadDir(dir) // checkDirectory reports errors
	var found []string
	for _, e := range entries {
		if _, _, ok := formats.ParseFolder(e.Name()); ok && startsWithLegacy(filepath.Join(dir, e.Name())) {
			found = append(found, e.Name())
		}
	}
	if len(found) == 0 {
		return nil
	}
	names := strings.Join(found[:min(len(found), named)], ", ")
	if len(found) > named {
		names += fmt.Sprintf(" and %d more partitions", len(found)-named)
	}
	return []Finding{passed("message format", fmt.Sprintf("%s: messages of format v0 or v1 are stored in %s; the "+
		"broker serves them unchanged, and Odradek releases up to 0.3.0 cannot read them", dir, names))}
}

// startsWithLegacy reports whether the first non-empty segment of a partition starts with a message of format 0 or 1.
func startsWithLegacy(partition string) bool {
	entries, _ := os.ReadDir(partition)
	for _, e := range entries {
		if _, ok := formats.ParseLog(e.Name()); !ok {
			continue
		}
		file, err := os.Open(filepath.Join(partition, e.Name()))
		if err != nil {
			continue // retention can delete it at any time
		}
		head, _ := io.ReadAll(io.LimitReader(file, record.HeaderSize))
		_ = file.Close() // it was only read
		if b, err := record.ParseStored(head); len(head) > 0 {
			return err == nil && b.Legacy
		}
	}
	return false
}
