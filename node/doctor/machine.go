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
	"odradek/node/system"
)

const (
	filesWanted = 65536 // connections and segments of a node in earnest
	mapsWanted  = 262144
	roomWanted  = 10 // hundredths of a disk
	syncWanted  = 20 * time.Millisecond
	syncs       = 7
)

func openFiles() Finding {
	most := system.OpenFiles()
	if most == 0 {
		return well("open files", "cannot be checked on this platform")
	}
	if most >= filesWanted {
		return well("open files", fmt.Sprintf("the limit is %d", most))
	}
	return Finding{"open files", false, fmt.Sprintf("the limit is only %d open files and connections; the broker "+
		"rejects clients beyond that", most),
		"ulimit -n 1048576    # in a systemd unit: LimitNOFILE=1048576"}
}

func directory(dir string) (out []Finding) {
	found := dir
	for { // one that is not there yet will lie where its parent does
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
		out = append(out, well("file system", dir))
	}
	free, total, err := osfs.Space(found)
	if err != nil {
		return append(out, Finding{"space", false, err.Error(), "df -h " + dir})
	}
	room := Finding{"space", true, fmt.Sprintf("log directory %s has %d of %d GiB free", dir, free>>30, total>>30), ""}
	if total > 0 && free*100/total < roomWanted {
		room.Well, room.Do = false, "du -sh "+dir+"/* | sort -h | tail    # then: odradek config alter --topic TOPIC retention.ms=…"
	}
	return append(out, room, fsync(found, dir))
}

// fsync measures how long the disk takes to make a page durable, with a file that has no name: nothing is left.
func fsync(at, dir string) Finding {
	file, err := nameless(at)
	if err != nil {
		if os.IsPermission(err) {
			return Finding{"fsync", false, dir + " is not writable by the current user",
				"sudo -u odradek odradek doctor    # or: chown odradek: " + dir}
		}
		return well("fsync", "cannot be measured on this machine: "+err.Error())
	}
	defer file.Close()
	var took []time.Duration
	for range syncs {
		began := time.Now()
		if _, err := file.Write(make([]byte, 4096)); err != nil {
			return Finding{"fsync", false, dir + ": " + err.Error(), "df -h " + dir}
		}
		if err := syncData(file); err != nil {
			return Finding{"fsync", false, dir + ": " + err.Error(), "dmesg | tail"}
		}
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	median := took[syncs/2].Round(10 * time.Microsecond)
	if median <= syncWanted {
		return well("fsync", fmt.Sprintf("one fsync in %s takes %s", dir, median))
	}
	return Finding{"fsync", false, fmt.Sprintf("one fsync in %s takes %s, which delays every acknowledgement", dir,
		median), "iostat -x 1 5    # check for other load on the disk, or move log.dirs to a faster disk"}
}

// maps compares the segments that there are with the mappings that the kernel allows: each has two.
func maps(dirs []string) Finding {
	text, err := os.ReadFile("/proc/sys/vm/max_map_count")
	most, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || most == 0 {
		return well("mappings", "cannot be checked on this platform")
	}
	segments := 0
	for _, dir := range dirs {
		_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".log") {
				segments++
			}
			return nil // what cannot be read is not counted
		})
	}
	if segments*2 < most/10*9 {
		return well("mappings", fmt.Sprintf("%d segments; the kernel allows %d memory mappings", segments, most))
	}
	return Finding{"mappings", false, fmt.Sprintf("%d segments need %d memory mappings, but the kernel allows %d, so "+
		"the broker must reopen indexes repeatedly", segments, segments*2, most),
		fmt.Sprintf("sysctl -w vm.max_map_count=%d    # also add it to /etc/sysctl.d/odradek.conf", max(mapsWanted,
			segments*4))}
}
