package core

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/internal/testkit/need"
)

// TestDamagedSnapshot flips a bit of every byte of the newest snapshot, and cuts it at every
// length: a start must come to the same topics from the one before it, or from it where the bit
// tells nothing (leader epochs lie outside the CRC).
func TestDamagedSnapshot(t *testing.T) {
	need.Slow(t)
	const often = "boot metadata.log.max.record.bytes.between.snapshots=300 metadata.max.retention.bytes=-1"
	n := &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}, files: map[string][]byte{}}
	for _, line := range []string{often, "create topic=a", "create topic=b internal.segment.bytes=300",
		"create topic=c", "create topic=d"} {
		n.command(strings.Fields(line))
	}
	names := slices.Sorted(maps.Keys(n.files))
	if len(names) < 2 {
		t.Fatalf("only %v were written", names)
	}
	newest := names[len(names)-1]
	before, whole, damaged := *n, n.files[newest], 0
	try := func(what string, at int, text []byte) {
		n := before
		n.out, n.files, n.log, n.bases, n.epochs = &strings.Builder{}, maps.Clone(before.files),
			slices.Clone(before.log), slices.Clone(before.bases), slices.Clone(before.epochs)
		n.files[newest] = text
		n.command(strings.Fields("boot metadata.max.retention.bytes=-1"))
		said := n.out.String()
		if !strings.Contains(said, `topics="4"`) || n.core.Halted {
			t.Fatalf("%s at %d of %d:\n%s", what, at, len(whole), said)
		}
		if strings.Contains(said, "Note snapshot-damaged") {
			damaged++
		}
	}
	for at := range whole {
		text := slices.Clone(whole)
		text[at] ^= 1
		try("flipped", at, text)
		try("cut", at, whole[:at])
	}
	if least := 2*len(whole) - 4*4; damaged < least {
		t.Errorf("%d of %d damages were noticed, want %d", damaged, 2*len(whole), least)
	}
}

// A whole snapshot of a later release is no damaged one: the node refuses it, and does not begin without it.
func TestSnapshotOfLaterRelease(t *testing.T) {
	n := &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}, files: map[string][]byte{}}
	for _, line := range []string{"boot metadata.log.max.record.bytes.between.snapshots=300", "create topic=a",
		"create topic=b", "create topic=c"} {
		n.command(strings.Fields(line))
	}
	names := slices.Sorted(maps.Keys(n.files))
	text := slices.Clone(n.files[names[len(names)-1]])
	level := bytes.Index(text, []byte("metadata.version")) + len("metadata.version")
	binary.BigEndian.PutUint16(text[level:], uint16(image.MetadataVersionLatest)+1)
	for at := 0; at < len(text); { // the batches' checksums fit again
		end := at + 12 + int(binary.BigEndian.Uint32(text[at+8:]))
		binary.BigEndian.PutUint32(text[at+17:], crc32.Checksum(text[at+21:end], crc32.MakeTable(crc32.Castagnoli)))
		at = end
	}
	n.files[names[len(names)-1]] = text
	n.out = &strings.Builder{}
	n.command([]string{"boot"})
	if said := n.out.String(); !n.core.Halted ||
		!strings.Contains(said, names[len(names)-1]+": the cluster has finalized metadata.version") {
		t.Errorf("halted %v:\n%s", n.core.Halted, said)
	}
}

// Since Kafka 4.4 kafka-storage format writes what a cluster begins with into the snapshot at offset
// 0. It must get into the log: the other nodes read nothing else.
func TestFormattedSnapshotBeginsTheLog(t *testing.T) {
	n := &testNode{t: t, held: map[string]bool{}, out: &strings.Builder{}, files: map[string][]byte{}}
	name := contract.Snapshot{}.Slot().Name
	n.files[name] = bootstrapFile(t, &image.FeatureLevelRecord{Name: image.MetadataVersion, Level: 25})
	for range 2 {
		n.command([]string{"boot"})
		if level := n.core.Committed.Feature(image.MetadataVersion); level != 25 {
			t.Fatalf("metadata.version is %d:\n%s", level, n.out)
		}
		delete(n.files, name)
	}
}
