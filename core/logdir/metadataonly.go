package logdir

import (
	"odradek/core/contract"
	"odradek/core/stream"
)

// MetadataOnly reports whether a directory is a metadata.log.dir outside log.dirs, which holds no
// partitions.
func (l *Dirs) MetadataOnly(dir stream.DirID) bool {
	return dir == contract.MetadataDir && l.Config.MetadataOnly(l.Dirs[dir].Path)
}

// ForPartitions returns the directories of log.dirs.
func (l *Dirs) ForPartitions() []DirState {
	if len(l.Dirs) > 0 && l.MetadataOnly(contract.MetadataDir) {
		return l.Dirs[1:]
	}
	return l.Dirs
}
