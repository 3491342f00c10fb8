package need

import (
	"os/exec"
	"path/filepath"
)

// MissingPrefix begins the message of a test that lacks a tool.
const MissingPrefix = "missing prerequisite: "

// debianPackages names the package of each program whose package has another name.
var debianPackages = map[string]string{
	"dpkg-deb":       "dpkg",
	"gcc":            "gcc libc6-dev",
	"ip":             "iproute2",
	"java":           "openjdk-25-jre-headless",
	"javac":          "openjdk-25-jdk-headless",
	"kadmin.local":   "krb5-admin-server",
	"kdb5_util":      "krb5-kdc",
	"keytool":        "openjdk-25-jre-headless",
	"kinit":          "krb5-user",
	"krb5kdc":        "krb5-kdc",
	"lowntfs-3g":     "ntfs-3g",
	"mkfs.btrfs":     "btrfs-progs",
	"mkfs.ext4":      "e2fsprogs",
	"mkfs.xfs":       "xfsprogs",
	"strace":         "strace",
	"mkntfs":         "ntfs-3g",
	"mvn":            "maven",
	"node":           "nodejs",
	"nsenter":        "util-linux",
	"promtool":       "prometheus",
	"script":         "bsdutils",
	"systemd-nspawn": "systemd-container",
	"unshare":        "util-linux",
}

// InstallCommand returns the command that installs a program on Debian.
func InstallCommand(program string) string {
	if name, ok := debianPackages[program]; ok {
		return "apt-get install " + name
	}
	return "apt-get install " + program
}

// Tool returns the path of a program on the PATH or in /usr/sbin. If there is none, Tool calls Missing.
func Tool(t TB, program string) string {
	t.Helper()
	for _, name := range []string{program, filepath.Join("/usr/sbin", program)} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	Missing(t, program+" is not installed; install it with: "+InstallCommand(program))
	return ""
}

// Missing reports that a prerequisite that .ci/run installs is missing. It skips the test, or fails it under .ci/run.
// For a prerequisite that cannot be installed, such as root privileges or a kernel feature, call t.Skip instead.
func Missing(t TB, reason string) {
	t.Helper()
	if IsStrict() {
		t.Fatal(MissingPrefix + reason)
		return
	}
	t.Skip(MissingPrefix + reason)
}
