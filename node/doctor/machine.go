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
		return well("open files", "not known here")
	}
	if most >= filesWanted {
		return well("open files", fmt.Sprintf("%d may be open", most))
	}
	return Finding{"open files", false, fmt.Sprintf("only %d files and connections may be open: clients are refused beyond that", most),
		"ulimit -n 1048576    # in a unit of systemd: LimitNOFILE=1048576"}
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
		out = append(out, Finding{"file system", false, dir + " lies on " + unfit, "log.dirs=/DISK/odradek    # on ext4 or xfs"})
	} else {
		out = append(out, well("file system", dir))
	}
	free, total, err := osfs.Space(found)
	if err != nil {
		return append(out, Finding{"space", false, err.Error(), "df -h " + dir})
	}
	room := Finding{"space", true, fmt.Sprintf("%s has %d of %d GiB free", dir, free>>30, total>>30), ""}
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
			return Finding{"fsync", false, dir + " cannot be written to by this user", "sudo -u odradek odradek doctor    # or: chown odradek: " + dir}
		}
		return well("fsync", "cannot be measured here: "+err.Error())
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
		return well("fsync", fmt.Sprintf("%s takes %s", dir, median))
	}
	return Finding{"fsync", false, fmt.Sprintf("%s takes %s, and each acknowledgement waits for one", dir, median), "iostat -x 1 5    # who else uses the disk? Or log.dirs=… on a faster one"}
}

// maps compares the segments that there are with the mappings that the kernel allows: each has two.
func maps(dirs []string) Finding {
	text, err := os.ReadFile("/proc/sys/vm/max_map_count")
	most, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || most == 0 {
		return well("mappings", "not known here")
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
		return well("mappings", fmt.Sprintf("%d segments, %d mappings", segments, most))
	}
	return Finding{"mappings", false, fmt.Sprintf("%d segments want %d mappings, and the kernel allows %d: indexes are opened again and again", segments, segments*2, most),
		fmt.Sprintf("sysctl -w vm.max_map_count=%d    # and in /etc/sysctl.d/odradek.conf", max(mapsWanted, segments*4))}
}
