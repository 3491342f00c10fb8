package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Role describes what a directory of a node is configured to hold.
type Role struct {
	Metadata   bool // the metadata log
	Partitions bool
}

// CheckLayout returns an error if a directory holds logs that its role does not allow. metadataDir is the configured
// location of the metadata log, and is used in the error message. CheckLayout changes no files.
func CheckLayout(fs vfs.FS, role Role, metadataDir string) error {
	if role.Metadata && role.Partitions {
		return nil
	}
	names, err := fs.List("")
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if !role.Metadata && slices.Contains(names, contract.SnapshotFolder) {
		return fmt.Errorf("the directory contains the metadata log (%s), but the configuration places that log in "+
			"%s: set metadata.log.dir to this directory, or move %s there while the node is stopped",
			contract.SnapshotFolder, metadataDir, contract.SnapshotFolder)
	}
	if role.Partitions {
		return nil
	}
	partitions := slices.DeleteFunc(names, func(name string) bool {
		if _, _, ok := formats.ParseFolder(name); !ok && !strings.HasSuffix(name, futureSuffix) {
			return true
		}
		files, _ := fs.List(name)
		return name == contract.SnapshotFolder || !slices.Contains(files, formats.MetadataFile)
	})
	if len(partitions) > 0 {
		return fmt.Errorf("the directory contains partitions (%s), but it is metadata.log.dir and is not in "+
			"log.dirs: add it to log.dirs, or move the partition directories into one of log.dirs while the node "+
			"is stopped", abbreviateList(partitions))
	}
	return nil
}
