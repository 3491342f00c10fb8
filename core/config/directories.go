package config

import "slices"

// MetadataLogDirKey names the directory of the metadata log.
const MetadataLogDirKey = "metadata.log.dir"

// metadataEntry returns the index of metadata.log.dir in log.dirs, or -1.
func (n *Node) metadataEntry() int {
	return slices.IndexFunc(n.LogDirs, func(dir string) bool { return containsDir([]string{dir}, n.MetadataLogDir) })
}

// Directories lists all directories of the node. The first holds the metadata log; the others
// follow in the order of log.dirs.
func (n *Node) Directories() []string {
	if n.MetadataLogDir == "" {
		return n.LogDirs
	}
	first, rest := n.MetadataLogDir, slices.Clone(n.LogDirs)
	if i := n.metadataEntry(); i >= 0 {
		first, rest = n.LogDirs[i], slices.Delete(rest, i, i+1)
	}
	return slices.Insert(rest, 0, first)
}

// MetadataOnly reports whether dir is a metadata.log.dir that is not in log.dirs. Such a directory holds no partitions,
// and is not reported to the controller or to clients as a log directory.
func (n *Node) MetadataOnly(dir string) bool {
	return n.MetadataLogDir != "" && dir == n.MetadataLogDir && len(n.LogDirs) > 0 && n.metadataEntry() < 0
}
