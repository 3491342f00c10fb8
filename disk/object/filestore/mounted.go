package filestore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"odradek/disk/object"
)

// A file system that is not mounted looks like one from which all objects were deleted. The store directory,
// PREFIX/STORE-ID, distinguishes the two: it exists from the first upload on, and Delete never removes it.

// These are the objects that a broker reads first. Get reports them as not found even if the store directory does not
// exist, because that is the normal state of a new cluster. This is safe for a cluster that has already used the store:
// it stops uploading and deleting if the owner object is missing.
const (
	ownerName    = "owner"
	conflictName = "conflict"
)

// Directories returns the store directories in a base directory.
func Directories(base string) (dirs []string) {
	entries, _ := os.ReadDir(base) // the base does not exist before the first upload
	for _, entry := range entries {
		dir := filepath.Join(base, entry.Name())
		if info, err := os.Stat(filepath.Join(dir, ownerName)); err == nil && !info.IsDir() {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// storeDirectory returns the first directory below the base that contains path, or else path's own directory.
func (s *Store) storeDirectory(path string) string {
	if first, _, ok := strings.Cut(s.relative(path), string(filepath.Separator)); ok {
		return filepath.Join(s.base, first)
	}
	return filepath.Dir(path)
}

// relative returns the part of path below the base, or "" if path is elsewhere.
func (s *Store) relative(path string) string {
	const separator = string(filepath.Separator)
	if rest, ok := strings.CutPrefix(path, strings.TrimSuffix(s.base, separator)+separator); ok {
		return rest
	}
	return ""
}

// notFoundError returns the error for a file that does not exist.
func (s *Store) notFoundError(path string) error {
	if name := filepath.Base(path); name != ownerName && name != conflictName {
		if err := s.checkMounted(path); err != nil {
			return err
		}
	}
	return object.ErrNotFound
}

// checkMounted returns an error unless the store directory of path exists. Outside the base, where a restore reads,
// a store directory is recognized by its owner object.
func (s *Store) checkMounted(path string) error {
	dir := s.storeDirectory(path)
	_, err := os.Stat(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for above := dir; s.relative(path) == "" && above != filepath.Dir(above); above = filepath.Dir(above) {
		if _, err := os.Stat(filepath.Join(above, ownerName)); err == nil {
			return nil
		}
	}
	return missingDirectoryError{dir}
}

type missingDirectoryError struct{ dir string }

func (e missingDirectoryError) Error() string {
	return fmt.Sprintf("the directory %s does not exist: check the URL, and that the file system is mounted", e.dir)
}

func (missingDirectoryError) Is(target error) bool { return target == object.ErrNoDirectory }

// checkWritable prevents Put from writing into the mount point of a file system that has been unmounted.
func (s *Store) checkWritable(path string) error {
	if _, seen := s.knownDirs.Load(s.storeDirectory(path)); seen && filepath.Base(path) != ownerName {
		return s.checkMounted(path)
	}
	return nil
}
