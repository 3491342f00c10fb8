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

// People edit the file of a rehearsal: what no world can be like is refused, with its cause.
func TestReadRehearsal(t *testing.T) {
	edited := func(old, with string) string { return strings.Replace(smallCluster, old, with, 1) }
	for _, c := range []struct{ text, refusal string }{
		{smallCluster, ""},
		{"\ufeff" + strings.ReplaceAll(smallCluster, "\n", "\r\n"), ""},
		{"", "is not what odradek cluster features upgrade --rehearse writes"},
		{edited("directories", "dirs"), `unknown field "dirs"`},
		{edited(`"voter": true`, `"voter": false`), "want a voter and a broker"},
		{edited(`"directories": 1`, `"directories": 0`), "directories is 0"},
		{edited(`"replicas": 1`, `"replicas": 0`), `topic "orders": want partitions and replicas`},
		{edited(`"5"`, `"soon"`), "flush.ms"},
		{edited("flush.ms", "segment.ms"), "want no other keys"},
		{edited("metadata.version", "kraft.version"), "cannot be rehearsed"},
		{edited(`"to": 30`, `"to": 28`), "upgrade lowers none"},
		{smallCluster + strings.Repeat(" ", rehearsalMax), "has more than 16 MiB"},
	} {
		file := filepath.Join(t.TempDir(), "cluster.json")
		if err := os.WriteFile(file, []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := readRehearsal(file)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%.300s: %v, want %q", c.text, err, c.refusal)
		}
	}
}
