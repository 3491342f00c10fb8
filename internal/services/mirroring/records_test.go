package mirroring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/net/codec"
)

func TestOldMessageFormatsKeepTheirOffsets(t *testing.T) {
	paths, _ := filepath.Glob("../../../core/record/testdata/legacy/*.segment")
	if len(paths) == 0 {
		t.Fatal("the test data is missing")
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		batches, err := wholeBatches(Source, partition{}, data, new(codec.Codec))
		var digests []digest
		for i := 0; err == nil && i < len(batches); i++ {
			digests, err = appendDigests(digests, &batches[i], span{0, 100}, new(codec.Codec))
		}
		if err != nil || len(digests) != 12 || digests[11].offset != 11 || !digests[11].tombstone || batches[0].Legacy {
			t.Errorf("%s: %+v, %v", path, digests, err)
		}
	}
}

func TestCorruptBatchEndsTheFetchedData(t *testing.T) {
	good, bad := record.NewReset(1).Data, record.NewReset(1).Data
	bad[7], bad[30] = 1, bad[30]+1 // set the base offset, and corrupt a byte that the CRC covers
	if batches, err := wholeBatches(Source, partition{}, append(good, bad...), nil); len(batches) != 1 || err != nil {
		t.Errorf("after a valid batch: %d batches, %v", len(batches), err)
	}
	if _, err := wholeBatches(Source, partition{}, bad, nil); err == nil || !strings.Contains(err.Error(), "offset 1") {
		t.Errorf("as the first batch: %v", err)
	}
}

func TestVerifyAcceptsOnlyWhatCompactionRemoves(t *testing.T) {
	// Each word is a record with the same key. r: plain, t: old tombstone, T: recent tombstone, x: transactional,
	// c: commit marker, a: abort marker. One side lacks the records with a minus sign.
	for log, equal := range map[string]bool{
		"-r r": true, "r -r": false, "-r -t": true, "-r -T": false, "-r x c": true, "-r x a": false, "-r x": false,
		"-x -a": true, "-x c": false, "-x": false, "-x r c": true, "x -r c": false,
	} {
		got := true
		k := compactionChecker{now: 1000, latest: map[uint64]record.Offset{}, missing: map[uint64][]record.Offset{},
			open: map[record.ProducerID][]keyedRecord{}, differs: func(record.Offset) { got = false }}
		for i, word := range strings.Fields(log) {
			kind, missing := strings.CutPrefix(word, "-")
			d := digest{offset: record.Offset(i), producer: record.NoProducer, tombstone: kind == "t" || kind == "T",
				marker: kind == "c" || kind == "a", commit: kind == "c"}
			if kind == "T" {
				d.time = k.now
			}
			if kind == "x" || d.marker {
				d.producer = 1
			}
			k.addRecord(&d, missing, 100)
		}
		if k.finish(); got != equal {
			t.Errorf("%s: equal: %t", log, got)
		}
	}
}
