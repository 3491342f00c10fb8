package config

import (
	"slices"
	"strings"
	"testing"
)

func TestDirectories(t *testing.T) {
	for _, c := range []struct{ metadata, want, only string }{
		{"", "/a,/b", ""},
		{"/a", "/a,/b", ""},
		{"/b", "/b,/a", ""},
		{"/b/", "/b,/a", ""},
		{"/m", "/m,/a,/b", "/m"},
		{"/a/m", "/a/m,/a,/b", "/a/m"},
	} {
		n, err := ParseNode([]Entry{{"log.dirs", "/a,/b"}, {MetadataLogDirKey, c.metadata}})
		if err != nil {
			t.Fatal(err)
		}
		only := slices.DeleteFunc(slices.Clone(n.Directories()), func(dir string) bool { return !n.MetadataOnly(dir) })
		if got := strings.Join(n.Directories(), ","); got != c.want || strings.Join(only, ",") != c.only {
			t.Errorf("metadata.log.dir=%s: directories %s, of which %v hold no partitions", c.metadata, got, only)
		}
	}
}
