package dump

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/node/cli"
)

func filesBelow(t *testing.T, root string) (paths []string) {
	check(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	}))
	return paths
}

func TestVerifyAndRecoverReportMissingRecords(t *testing.T) {
	checkpoint := func(end string) []byte { return contract.WithChecksum([]byte("0\n1\norders 0 " + end + "\n")) }
	for name, c := range map[string]struct{ remove, watermark, want string }{
		"nothing":       {"", "100", ""},
		"first segment": {"orders-0/00000000000000000000.*", "100", "offsets 0 to 49 are lost"},
		"end of a copy": {"", "120", "offsets 100 to 119 are lost"},
		"partition":     {"orders-0", "100", "the partition directory or its partition.metadata is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			root := write(t)
			watermarks := filepath.Join(root, contract.HighWatermarkCheckpoint)
			check(t, os.WriteFile(watermarks, checkpoint(c.watermark), 0o644))
			for _, path := range filesBelow(t, root) {
				if matches, _ := filepath.Match(root+"/"+c.remove, path); matches {
					check(t, os.RemoveAll(path))
				}
			}
			before := filesBelow(t, root)
			_, said, err := dump(flags{verify: true}, root)
			if (err != nil) != (c.want != "") || !strings.Contains(said, c.want) {
				t.Errorf("dump --verify returned %v and printed %q, want %q", err, said, c.want)
			}
			if !slices.Equal(filesBelow(t, root), before) {
				t.Error("dump --verify has created or removed files")
			}
			command := cli.Recover()
			command.SetArgs([]string{root})
			command.SetOut(io.Discard)
			command.SetErr(io.Discard)
			if err := command.Execute(); (err != nil) != (c.want != "") ||
				err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("recover returned %v, want %q", err, c.want)
			}
		})
	}
}

func TestVerifyChecksTheChecksumOfACheckpoint(t *testing.T) {
	path := filepath.Join(t.TempDir(), contract.LogStartCheckpoint)
	text := string(contract.WithChecksum([]byte("0\n1\norders 0 10\n")))
	check(t, os.WriteFile(path, []byte(text), 0o644))
	if out, _, err := dump(flags{}, path); err != nil || strings.Count(out, "\n") != 1 {
		t.Errorf("dump returned %v and printed %q, want one entry", err, out)
	}
	check(t, os.WriteFile(path, []byte(strings.Replace(text, " 10\n", " 90\n", 1)), 0o644))
	if _, said, err := dump(flags{verify: true}, path); err == nil || !strings.Contains(said, "checksum") {
		t.Errorf("dump --verify returned %v and printed %q", err, said)
	}
}
