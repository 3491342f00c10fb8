package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const smallCluster = `{"nodes": [{"voter": true, "broker": true}], "directories": 1,
	"levels": [{"name": "metadata.version", "from": 29, "to": 30}],
	"topics": [{"name": "orders", "partitions": 1, "replicas": 1, "configs": {"flush.ms": "5"}}]}`

// Users edit rehearsal files, so a description that cannot be simulated must be rejected with the cause.
func TestReadRehearsal(t *testing.T) {
	edited := func(old, with string) string { return strings.Replace(smallCluster, old, with, 1) }
	for _, c := range []struct{ text, wantErr string }{
		{smallCluster, ""},
		{"\ufeff" + strings.ReplaceAll(smallCluster, "\n", "\r\n"), ""},
		{"", "is not a valid rehearsal file"},
		{edited("directories", "dirs"), `unknown field "dirs"`},
		{edited(`"voter": true`, `"voter": false`), "at least one voter and one broker"},
		{edited(`"directories": 1`, `"directories": 0`), "directories: must be at least 1, got 0"},
		{edited(`"replicas": 1`, `"replicas": 0`), `topic "orders": partitions and replicas must be`},
		{edited(`"5"`, `"soon"`), "flush.ms"},
		{edited("flush.ms", "segment.ms"), "does not support this configuration key"},
		{edited("metadata.version", "kraft.version"), "is unknown or listed twice"},
		{edited(`"to": 30`, `"to": 28`), "cannot lower the level"},
		{smallCluster + strings.Repeat(" ", maxRehearsalBytes), "is larger than the limit"},
	} {
		file := filepath.Join(t.TempDir(), "cluster.json")
		if err := os.WriteFile(file, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := readRehearsal(file)
		if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%.300s: %v, want %q", c.text, err, c.wantErr)
		}
	}
}
