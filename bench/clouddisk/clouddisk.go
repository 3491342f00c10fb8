// Package clouddisk provides an ext4 file system with the speed of a typical cloud volume.
//
// The file system is on a loop device, whose backing file a FUSE server keeps in memory. The limits apply below the
// page cache, so they also cover background write-back and asynchronous direct I/O.
package clouddisk

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"odradek/bench/driver"
)

//go:embed mount.sh
var mountScript string

// childVariable holds the mount point in the environment of the server process.
const childVariable = "ODRADEK_BENCH_CLOUD_DISK"

// Disk is a mounted file system.
type Disk struct {
	Dir    string
	server *driver.Process
}

// Available returns an error if this machine lacks a prerequisite.
func Available() error {
	if os.Geteuid() != 0 {
		return errors.New("the emulated cloud disk requires root")
	}
	for _, device := range []string{"/dev/fuse", "/dev/loop-control"} {
		if err := unix.Access(device, unix.W_OK); err != nil {
			return fmt.Errorf("the emulated cloud disk requires %s: %w", device, err)
		}
	}
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		return errors.New("the emulated cloud disk requires mkfs.ext4; install e2fsprogs")
	}
	return nil
}

// Mount creates a disk in a new directory below parent. The program's main function must call RunIfChild.
func Mount(parent string) (*Disk, error) {
	dir, err := os.MkdirTemp(parent, "cloud-")
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	if err != nil {
		return nil, err
	}
	// The server must outlive this process, which cannot exit while it waits for the disk.
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.SysProcAttr = append(os.Environ(), childVariable+"="+dir), &syscall.SysProcAttr{Setpgid: true}
	server, err := driver.Start(cmd)
	if err != nil {
		return nil, fmt.Errorf("cannot mount the emulated cloud disk: %w", err)
	}
	return &Disk{Dir: dir, server: server}, nil
}

// Process returns the process ID of the server.
func (d *Disk) Process() int { return d.server.PID() }

// Close removes the disk and its data. Stop all programs that use it first.
func (d *Disk) Close() error { return d.server.Close() }

// RunIfChild runs the server and exits if Mount has started this process.
func RunIfChild() {
	dir := os.Getenv(childVariable)
	if dir == "" {
		return
	}
	signal.Ignore(syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE)
	if err := serve(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serve(dir string) error {
	image := dir + ".img"
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		return err
	}
	defer os.Remove(image)
	file, err := mountFile(image)
	if err != nil {
		return err
	}
	script := exec.Command("bash", "-c", mountScript, "mount.sh", image, dir)
	script.Stdin, script.Stdout, script.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := script.Start(); err != nil {
		return errors.Join(err, unix.Unmount(image, unix.MNT_DETACH))
	}
	if err := file.serve(); err != nil {
		return err
	}
	return script.Wait()
}
