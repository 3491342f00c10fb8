package doctor

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/disk/vfs/osfs"
	"odradek/internal/base/system"
	"odradek/internal/base/trouble"
)

const (
	minOpenFiles   = 65536 // enough for the connections and segments of a production node
	minMapCount    = 262144
	minFreePercent = 10 // percent of the disk
	maxSyncTime    = 20 * time.Millisecond
	fsyncSamples   = 7
)

func checkOpenFiles() Finding {
	limit := system.OpenFiles()
	if limit == 0 {
		return passed("open files", "cannot be checked on this platform")
	}
	if limit >= minOpenFiles {
		return passed("open files", fmt.Sprintf("the limit is %d", limit))
	}
	return Finding{"open files", false, fmt.Sprintf("the limit is only %d open files and connections; the broker "+
		"rejects clients beyond that", limit),
		"ulimit -n 1048576    # in a systemd unit: LimitNOFILE=1048576"}
}

func checkDirectory(dir string) (out []Finding) {
	found := dir
	for { // A directory that does not exist yet will be on its parent's file system.
		if _, err := os.Stat(found); err == nil || found == filepath.Dir(found) {
			break
		}
		found = filepath.Dir(found)
	}
	unfit, err := unfitFileSystem(found)
	if err != nil {
		return []Finding{{"directory", false, dir + ": " + err.Error(), "ls -ld " + dir}}
	}
	if unfit != "" {
		out = append(out, Finding{"file system", false, dir + " is on an unsuitable file system: " + unfit,
			"log.dirs=/DISK/odradek    # on ext4 or xfs"})
	} else {
		out = append(out, passed("file system", dir))
	}
	free, total, err := osfs.Space(found)
	if err != nil {
		return append(out, Finding{"space", false, err.Error(), "df -h " + dir})
	}
	freeSpace := Finding{"space", true, fmt.Sprintf("log directory %s has %d of %d GiB free", dir, free>>30, total>>30),
		""}
	if total > 0 && free*100/total < minFreePercent {
		freeSpace.Well, freeSpace.Do = false,
			"du -sh "+dir+"/* | sort -h | tail    # then: odradek config alter --topic TOPIC retention.ms=…"
	}
	inodes := trouble.Inodes{Path: dir, FreeBytes: free}
	inodes.Free, inodes.Total, _ = osfs.Inodes(found) // an error leaves both at 0, which means no limit
	if _, isShort := inodes.Trouble(); isShort {
		out = append(out, Finding{"inodes", false, fmt.Sprintf("log directory %s has %d of %d inodes free", dir,
			inodes.Free, inodes.Total), "df -i " + dir + "    # see " + trouble.NoInodes})
	}
	return append(out, freeSpace, checkFsync(found, dir))
}

// checkFsync measures how long the disk takes to make a page durable. It uses an unnamed file, so that nothing is left
// behind.
func checkFsync(at, dir string) Finding {
	file, err := createUnnamed(at)
	if err != nil {
		if os.IsPermission(err) {
			return Finding{"fsync", false, dir + " is not writable by the current user",
				"sudo -u odradek odradek doctor    # or: chown odradek: " + dir}
		}
		return passed("fsync", "cannot be measured on this machine: "+err.Error())
	}
	defer file.Close()
	var took []time.Duration
	for range fsyncSamples {
		start := time.Now()
		if _, err := file.Write(make([]byte, 4096)); err != nil {
			return Finding{"fsync", false, dir + ": " + err.Error(), "df -h " + dir}
		}
		if err := syncData(file); err != nil {
			return Finding{"fsync", false, dir + ": " + err.Error(), "dmesg | tail"}
		}
		took = append(took, time.Since(start))
	}
	slices.Sort(took)
	median := took[fsyncSamples/2].Round(10 * time.Microsecond)
	if median <= maxSyncTime {
		return passed("fsync", fmt.Sprintf("one fsync in %s takes %s", dir, median))
	}
	return Finding{"fsync", false, fmt.Sprintf("one fsync in %s takes %s, which delays every acknowledgement", dir,
		median), "iostat -x 1 5    # check for other load on the disk, or move log.dirs to a faster disk"}
}

// checkMemoryMappings compares the number of segments with the kernel's limit on memory mappings. Each segment needs
// two.
func checkMemoryMappings(dirs []string) Finding {
	text, err := os.ReadFile("/proc/sys/vm/max_map_count")
	limit, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || limit == 0 {
		return passed("mappings", "cannot be checked on this platform")
	}
	segments := 0
	for _, dir := range dirs {
		_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".log") {
				segments++
			}
			return nil // Unreadable directories are skipped.
		})
	}
	if segments*2 < limit/10*9 {
		return passed("mappings", fmt.Sprintf("%d segments; the kernel allows %d memory mappings", segments, limit))
	}
	return Finding{"mappings", false, fmt.Sprintf("%d segments need %d memory mappings, but the kernel allows %d, so "+
		"the broker must reopen indexes repeatedly", segments, segments*2, limit),
		fmt.Sprintf("sysctl -w vm.max_map_count=%d    # also add it to /etc/sysctl.d/odradek.conf", max(minMapCount,
			segments*4))}
}
