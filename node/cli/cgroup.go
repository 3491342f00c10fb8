package cli

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// cgroup reads the resource limits of a container or systemd unit from the process's control group and its ancestors.
// It supports cgroup v1 and v2.
type cgroup struct{ files fs.FS }

// limits holds the tightest limits found. Zero means no limit.
type limits struct {
	cpus   float64 // the CPU quota, in cores
	memory int64   // bytes
}

// limits reads the limits from the kernel. A file that cannot be read imposes no limit.
func (c *cgroup) limits() (out limits) {
	text, _ := fs.ReadFile(c.files, "proc/self/cgroup")
	for line := range strings.Lines(string(text)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // number:controllers:path
		if len(fields) != 3 {
			continue
		}
		for dir := path.Clean("/" + fields[2]); ; dir = path.Dir(dir) {
			c.read(&out, fields[1], dir)
			if dir == "/" {
				break
			}
		}
	}
	return out
}

// read applies the limits of one group. Inside a container, the path may be the host's and not exist. The root group is
// then the container's own.
func (c *cgroup) read(out *limits, controllers, dir string) {
	at := func(controller, name string) []string {
		text, _ := fs.ReadFile(c.files, path.Join("sys/fs/cgroup", controller, dir, name))
		return strings.Fields(string(text))
	}
	switch names := "," + controllers + ","; {
	case controllers == "":
		if quota := at("", "cpu.max"); len(quota) == 2 {
			out.applyCPU(quota[0], quota[1])
		}
		if limit := at("", "memory.max"); len(limit) == 1 {
			out.applyMemory(limit[0])
		}
	case strings.Contains(names, ",cpu,"):
		quota, period := at("cpu", "cpu.cfs_quota_us"), at("cpu", "cpu.cfs_period_us")
		if len(quota) == 1 && len(period) == 1 {
			out.applyCPU(quota[0], period[0])
		}
	case strings.Contains(names, ",memory,"):
		if limit := at("memory", "memory.limit_in_bytes"); len(limit) == 1 {
			out.applyMemory(limit[0])
		}
	}
}

func (l *limits) applyCPU(quota, period string) {
	quotaTime, err := strconv.ParseFloat(quota, 64) // "max" and -1 mean no limit.
	periodTime, periodErr := strconv.ParseFloat(period, 64)
	if err != nil || periodErr != nil || quotaTime <= 0 || periodTime <= 0 {
		return
	}
	if share := quotaTime / periodTime; l.cpus == 0 || share < l.cpus {
		l.cpus = share
	}
}

func (l *limits) applyMemory(limit string) {
	n, err := strconv.ParseInt(limit, 10, 64)
	if err != nil || n <= 0 || n >= unlimited {
		return
	}
	if l.memory == 0 || n < l.memory {
		l.memory = n
	}
}

// unlimited is the lower bound of the values that cgroup v1 reports when there is no limit.
const unlimited = 1 << 60
