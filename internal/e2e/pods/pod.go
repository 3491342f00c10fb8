package pods

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Pod is a network namespace and a host name that containers share.
type Pod struct {
	Name, IP string

	host   *Host
	thread thread
	search []string
}

// NewPod connects a new pod to the host's network. search has the DNS search domains.
func (h *Host) NewPod(name string, search ...string) (*Pod, error) {
	h.mu.Lock()
	h.pods++
	number := h.pods
	h.mu.Unlock()
	p := &Pod{Name: name, IP: fmt.Sprintf("10.244.%d.%d", 1+number/250, 1+number%250), host: h, thread: newThread(),
		search: search}
	var id int
	if err := p.thread.do(func() error {
		id = unix.Gettid()
		if err := unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWUTS); err != nil {
			return err
		}
		return unix.Sethostname([]byte(name))
	}); err != nil {
		return nil, err
	}
	err := h.thread.ip("link add name pod%d type veth peer name eth0 netns %d\nlink set pod%[1]d master pods up",
		number, id)
	if err != nil {
		return nil, err
	}
	return p, p.thread.ip("link set lo up\naddress add %s/16 dev eth0\nlink set eth0 up", p.IP)
}

// Close removes the pod's address and kills its containers.
func (p *Pod) Close() {
	_ = p.thread.ip("link delete eth0") // the namespace's teardown would remove it too, but later
	close(p.thread)
}

// Mount is a directory of the host in a container.
type Mount struct {
	Source, Target string
	ReadOnly       bool
}

// Container is a root directory in a pod, in which you can run commands.
type Container struct {
	pod  *Pod
	root string
	env  []string
}

// NewContainer prepares a container of the odradek image. env overrides the variables of the image.
func (p *Pod) NewContainer(env []string, mounts []Mount, readOnlyRoot bool) (*Container, error) {
	h := p.host
	c := &Container{pod: p, root: h.NewPath(p.Name + ".root"), env: slices.Concat(h.image.Env, env)}
	resolver := "nameserver " + HostIP + "\n"
	if len(p.search) > 0 {
		resolver += "search " + strings.Join(p.search, " ") + "\noptions ndots:5\n"
	}
	err := errors.Join(
		WriteFile(c.root+"/etc/resolv.conf", []byte(resolver)),
		WriteFile(c.root+"/etc/hosts", fmt.Appendf(nil, "127.0.0.1 localhost\n%s %s\n", p.IP, p.Name)),
		WriteFile(c.root+h.image.WorkingDir+"/.keep", nil))
	mounts = slices.Concat(
		[]Mount{{c.root, "/", false}, {h.binary, h.image.Entrypoint[0], true}, {"/proc", "/proc", false}},
		h.Programs, mounts)
	slices.SortStableFunc(mounts, func(a, b Mount) int { return cmp.Compare(len(a.Target), len(b.Target)) })
	for _, m := range mounts {
		if err == nil {
			err = bind(m.Source, filepath.Join(c.root, m.Target), m.ReadOnly)
		}
	}
	if err == nil && readOnlyRoot {
		err = makeReadOnly(c.root)
	}
	return c, err
}

// Start runs the image's entry point with args, or with the image's default arguments.
func (c *Container) Start(args ...string) (*Process, error) {
	image := c.pod.host.image
	if len(args) == 0 {
		args = image.Cmd
	}
	return c.start("", slices.Concat(image.Entrypoint, args))
}

// Exec runs a command, like docker exec or kubectl exec, and returns its output.
func (c *Container) Exec(stdin string, command ...string) (string, error) {
	p, err := c.start(stdin, command)
	if err != nil {
		return "", err
	}
	if err = p.Wait(); err != nil {
		err = fmt.Errorf("%s: %w", strings.Join(command, " "), err)
	}
	return p.Log(), err
}

func (c *Container) start(stdin string, command []string) (*Process, error) {
	h := c.pod.host
	path := command[0]
	if !filepath.IsAbs(path) { // the PATH of the image has one directory
		path = filepath.Join(filepath.Dir(h.image.Entrypoint[0]), path)
	}
	return h.start(c.pod.thread, c.pod.Name, &exec.Cmd{Path: path, Args: command, Env: c.env, Dir: h.image.WorkingDir,
		Stdin: strings.NewReader(stdin), SysProcAttr: &syscall.SysProcAttr{Chroot: c.root}})
}
