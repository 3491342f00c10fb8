package report

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"odradek/node/buildinfo"
)

// DescribeMachine says what the runs ran on; dir is where the data lies.
func DescribeMachine(dir string) Machine {
	m := Machine{CPUs: runtime.NumCPU(), CPU: "unknown CPU", MemoryGB: "an unknown amount", Kernel: "(unknown version)",
		Go: runtime.Version(), Release: buildinfo.Number}
	if text, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		if _, after, ok := strings.Cut(string(text), "model name"); ok {
			name, _, _ := strings.Cut(after, "\n")
			m.CPU = strings.TrimLeft(name, "\t: ")
		}
	}
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) == nil {
		m.MemoryGB = fmt.Sprintf("%.1f GB", float64(info.Totalram)*float64(info.Unit)/1e9)
	}
	var name unix.Utsname
	if unix.Uname(&name) == nil {
		m.Kernel = unix.ByteSliceToString(name.Release[:])
	}
	m.FileSystem = fileSystem(dir)
	if out, err := exec.Command("git", "describe", "--always", "--dirty").Output(); err == nil {
		m.Revision = strings.TrimSpace(string(out))
	}
	return m
}

// Source is the line below a picture: who was measured, on what, and when; the zero time is not known.
func (m *Machine) Source(who string, on time.Time) string {
	several := "s"
	if m.CPUs == 1 {
		several = ""
	}
	name := strings.Join(strings.Fields(strings.NewReplacer("(R)", "", "(TM)", "", "(tm)", "", " CPU", "", " Processor", "", "@", "").Replace(m.CPU)), " ")
	line := fmt.Sprintf("%s · %d CPU%s, %s, %s", who, m.CPUs, several, name, m.FileSystem)
	if !on.IsZero() {
		line += " · " + on.UTC().Format("2 January 2006")
	}
	return line
}

// fileSystem names what dir lies on.
func fileSystem(dir string) string {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return "an unknown file system"
	}
	names := map[int64]string{unix.EXT4_SUPER_MAGIC: "ext4", unix.XFS_SUPER_MAGIC: "XFS",
		unix.BTRFS_SUPER_MAGIC: "Btrfs", unix.TMPFS_MAGIC: "tmpfs (in memory)",
		unix.OVERLAYFS_SUPER_MAGIC: "overlayfs"}
	if n, ok := names[int64(s.Type)]; ok {
		return n
	}
	return fmt.Sprintf("file system %#x", s.Type)
}
