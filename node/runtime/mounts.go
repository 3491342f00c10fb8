package runtime

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// errUnmounted is the error for a log directory whose disk is not mounted. It is treated like a disk failure: the node
// runs on its other directories, unless this is the first log directory.
var errUnmounted = errors.New("its disk is not mounted")

// unitDirs hold the mount units that administrators write. The distribution's units are ignored, because they are the
// same on every machine and may not apply to this one.
var unitDirs = []string{"/etc/systemd/system", "/run/systemd/system"}

// checkMounted rejects an empty directory if the machine's configuration expects a disk there and none is mounted.
// Otherwise the node would start empty, on the wrong disk.
func checkMounted(dir string) error { return checkMountedIn("/", dir) }

// checkMountedIn is checkMounted with the system files under root.
func checkMountedIn(root, dir string) error {
	path, err := filepath.Abs(dir)
	if err == nil {
		path, err = resolveLinks(path)
	}
	if err != nil {
		return nil // Opening the directory reports the error.
	}
	mounted, err := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	if err != nil {
		return nil // The check is skipped without mount information.
	}
	table, _ := os.ReadFile(filepath.Join(root, "etc/fstab"))
	wanted := fstabMounts(string(table), "/etc/fstab")
	for _, dir := range unitDirs {
		units, _ := filepath.Glob(filepath.Join(root, dir, "*.mount"))
		for _, unit := range units {
			text, _ := os.ReadFile(unit)
			wanted = append(wanted, unitMounts(string(text), unit)...)
		}
	}
	for _, w := range wanted {
		if within(path, w.point) && !isMounted(string(mounted), w.point) {
			return fmt.Errorf("the directory is empty and %w: %s lists a file system for %s. Mount it (mount %s) and "+
				"restart the node; if the entry is obsolete, remove it from %s",
				errUnmounted, w.source, w.point, w.point, w.source)
		}
	}
	return nil
}

// resolveLinks follows the symbolic links in an absolute path that need not exist yet.
func resolveLinks(path string) (string, error) {
	resolved, err := filepath.EvalSymlinks(path)
	if parent := filepath.Dir(path); errors.Is(err, os.ErrNotExist) && parent != path {
		resolved, err = resolveLinks(parent)
		resolved = filepath.Join(resolved, filepath.Base(path))
	}
	return resolved, err
}

// configuredMount is a mount point and the configuration file that lists it.
type configuredMount struct{ point, source string }

// fstabMounts parses fstab(5).
func fstabMounts(table, source string) (list []configuredMount) {
	for line := range strings.Lines(table) {
		f := strings.Fields(line)
		if len(f) < 3 || strings.HasPrefix(f[0], "#") || f[2] == "swap" {
			continue
		}
		if point := unescapeMount(f[1]); filepath.IsAbs(point) {
			list = append(list, configuredMount{filepath.Clean(point), source})
		}
	}
	return list
}

// unitMounts parses systemd.mount(5).
func unitMounts(unit, source string) (list []configuredMount) {
	for line := range strings.Lines(unit) {
		key, value, _ := strings.Cut(line, "=")
		value = strings.Trim(strings.TrimSpace(value), `"`)
		if strings.TrimSpace(key) == "Where" && filepath.IsAbs(value) {
			list = append(list, configuredMount{filepath.Clean(value), source})
		}
	}
	return list
}

// within reports whether a path is at or below a mount point. It ignores the root, which is always mounted.
func within(path, point string) bool {
	return point != "/" && (path == point || strings.HasPrefix(path, point+"/"))
}

// mount is a line of mountinfo; see proc(5).
type mount struct{ parent, device, root, point string }

// isMounted reports whether something other than the directory itself is mounted at point. systemd bind-mounts
// directories onto themselves to restrict where a unit may write.
func isMounted(info, point string) bool {
	byID := map[string]mount{}
	var here []mount
	for line := range strings.Lines(info) {
		f := strings.Fields(line)
		if len(f) < 7 {
			continue
		}
		m := mount{f[1], f[2], unescapeMount(f[3]), unescapeMount(f[4])}
		byID[f[0]] = m
		if before, after, ok := strings.Cut(line, " - "); ok && m.point == point && before != "" &&
			!strings.HasPrefix(after, "autofs ") {
			here = append(here, m)
		}
	}
	for _, m := range here {
		parent, known := byID[m.parent]
		below, err := filepath.Rel(parent.point, point)
		if !known || err != nil || m.device != parent.device || m.root != filepath.Join(parent.root, below) {
			return true
		}
	}
	return false
}

// unescapeMount decodes octal escapes such as \040, which the kernel and fstab use for spaces.
func unescapeMount(s string) string {
	var out strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' && i+4 <= len(s) {
			if n, err := strconv.ParseUint(s[i+1:i+4], 8, 8); err == nil {
				out.WriteByte(byte(n))
				i += 3
				continue
			}
		}
		out.WriteByte(s[i])
	}
	return out.String()
}
