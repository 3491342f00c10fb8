package settings

import (
	"os"
	"slices"
	"testing"

	"odradek/core/config"
)

func TestResolveDirs(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	if err := os.Symlink(root, "link"); err != nil {
		t.Skip(err)
	}
	for _, c := range []struct {
		node config.Node
		want []string
	}{
		{config.Node{Broker: true}, []string{"data"}},
		{config.Node{Broker: true, MetadataLogDir: "m"}, []string{"m", "data"}},
		{config.Node{Broker: true, MetadataLogDir: root + "/data"}, []string{"data"}},
		{config.Node{Controller: true, MetadataLogDir: "m"}, []string{"m"}},
		{config.Node{Broker: true, MetadataLogDir: "link/b", LogDirs: []string{"a", "b"}}, []string{"b", "a"}},
		{config.Node{Broker: true, MetadataLogDir: "link", LogDirs: []string{"a", root}}, []string{root, "a"}},
	} {
		given := c.node.MetadataLogDir
		if ResolveDirs(&c.node, "data"); !slices.Equal(c.node.Directories(), c.want) {
			t.Errorf("metadata.log.dir=%s: %v, want %v", given, c.node.Directories(), c.want)
		}
	}
}
