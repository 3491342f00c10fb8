package doctor

import (
	"odradek/core/config"
	"odradek/disk/segment"
	"odradek/disk/vfs/osfs"
)

// Layout reports directories whose contents contradict metadata.log.dir, such as a metadata log in another directory.
// odradek serve does not start with such a layout.
func Layout(cfg *config.Node) (out []Finding) {
	if cfg.MetadataLogDir == "" {
		return nil
	}
	dirs := cfg.Directories()
	for i, dir := range dirs {
		role := segment.Role{Metadata: i == 0, Partitions: !cfg.MetadataOnly(dir)}
		if err := segment.CheckLayout(osfs.New(dir), role, dirs[0]); err != nil {
			out = append(out, Finding{"directory", false, dir + ": " + err.Error(), "ls " + dir})
		}
	}
	return out
}
