package cli

import (
	"cmp"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	goruntime "runtime"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/disk/object/filestore"
	"odradek/node/runtime"
)

// logDirEntry matches the names that Odradek and Kafka create in a log directory.
var logDirEntry = regexp.MustCompile(`^(.+-\d+(\..+-(delete|future|stray))?|odradek-.+|.+[-.]checkpoint(\.tmp)?|` +
	`meta\.properties|remote-log-index-cache|\.lock|\.kafka_cleanshutdown)$`)

// makeFilesPrivate denies other users access to the files that Kafka or an earlier release has left readable. The group
// keeps its access, which shared volumes need. A failure is only a warning (design record 151).
func makeFilesPrivate(cfg *config.Node, o *runtime.Options, log *slog.Logger) {
	if goruntime.GOOS == "windows" {
		return // access control lists decide there
	}
	report := func(path string, err error) {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			log.Warn("files-not-private", "path", path, "reason", err.Error())
		}
	}
	for _, dir := range o.Paths {
		report(dir, makeLogDirPrivate(dir, directoryOf(cfg.Iceberg.URL)))
	}
	report(o.Events, denyOthers(o.Events))
	if base := directoryOf(cfg.Tier.URL); base != "" && cfg.Broker {
		go func() { // a shared file system can hang
			for _, dir := range filestore.Directories(base) {
				report(dir, denyOthers(dir))
			}
		}()
	}
}

// directoryOf returns the directory of a file:// store, or "" for any other URL.
func directoryOf(url string) string {
	if u, err := config.ParseTierURL(url); err == nil && u.Scheme == "file" {
		return filepath.Clean("/" + u.Prefix)
	}
	return ""
}

// makeLogDirPrivate changes the mode of a log directory. It changes the node's entries instead if the directory belongs
// to another user, or if it has other purposes too, such as holding the directory of Iceberg tables.
func makeLogDirPrivate(dir, tables string) error {
	dir, _ = filepath.Abs(dir) // openDir has done this without an error
	info, err := os.Stat(dir)
	if err != nil || info.Mode()&otherUsers == 0 {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	hasForeign := slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !logDirEntry.MatchString(e.Name()) && e.Name() != "lost+found"
	})
	shared := hasForeign || info.Mode()&fs.ModeSticky != 0 || strings.HasPrefix(tables+"/", dir+"/")
	if !shared && denyOthers(dir) == nil {
		return nil
	}
	for _, entry := range entries {
		if !logDirEntry.MatchString(entry.Name()) {
			continue
		}
		if failure := denyOthers(filepath.Join(dir, entry.Name())); !errors.Is(failure, fs.ErrNotExist) {
			err = cmp.Or(err, failure)
		}
	}
	return err
}

// otherUsers are the permissions of the users who are neither a file's owner nor in its group.
const otherUsers fs.FileMode = 0o007

func denyOthers(path string) error {
	info, err := os.Stat(path)
	if err != nil || info.Mode()&otherUsers == 0 {
		return err
	}
	return os.Chmod(path, info.Mode()&^otherUsers)
}
