// Packages makes what people install: an archive, a Debian package, a container image, a Helm chart and an example for Kubernetes. scripts/package runs it. Of one commit, one version of Go makes the same bytes on
// every machine: no tool of the system takes part, and every file has the time of the commit.
package main

import (
	"embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"
)

//go:embed files
var files embed.FS

// release is what is packaged.
type release struct {
	version string
	arch    string // as Go calls it
	at      time.Time
	binary  []byte
	bash    []byte // completion
	license []byte
	roots   []byte // certificates that the image trusts
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

func run() error {
	version := flag.String("version", "", "of the release; without it 0, the time of the commit and its hash")
	arch := flag.String("arch", runtime.GOARCH, "amd64 or arm64")
	flag.Parse()
	if flag.NArg() != 1 {
		return errors.New("usage: scripts/package [-version 1.2.3] [-arch arm64] OUT")
	}
	r := &release{version: *version, arch: *arch}
	if err := r.build(); err != nil {
		return err
	}
	out := flag.Arg(0)
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	for _, p := range []struct {
		name string
		make func() ([]byte, error)
	}{
		{fmt.Sprintf("odradek-%s-linux-%s.tar.gz", r.version, r.arch), r.archive},
		{fmt.Sprintf("odradek_%s_%s.deb", r.version, r.arch), r.deb},
		{fmt.Sprintf("odradek-%s-%s.oci.tar", r.version, r.arch), r.image},
		{"kubernetes.yaml", r.kubernetes},
		{fmt.Sprintf("odradek-%s.tgz", r.chartVersion()), r.chart},
	} {
		content, err := p.make()
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		path := filepath.Join(out, p.name)
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
		fmt.Println(path)
	}
	return nil
}

func command(env []string, name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return out, nil
}

// build makes the binary, and reads what goes with it.
func (r *release) build() error {
	said, err := command(nil, "git", "log", "-1", "--format=%ct %h", "--abbrev=10")
	if err != nil {
		return err
	}
	seconds, hash, _ := strings.Cut(strings.TrimSpace(string(said)), " ")
	n, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return err
	}
	r.at = time.Unix(n, 0).UTC()
	if r.version == "" {
		r.version = "0." + r.at.Format("20060102150405") + "." + hash
	}
	if r.version[0] < '0' || r.version[0] > '9' || strings.Trim(r.version, "0123456789abcdefghijklmnopqrstuvwxyz.+~") != "" {
		return fmt.Errorf("version %q: want one such as 1.2.3", r.version)
	}
	dir, err := os.MkdirTemp("", "odradek-package")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	build := func(path, arch string) error {
		_, err := command([]string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch, "GOFLAGS=", "GOAMD64=v1"}, "go", "build", "-trimpath", "-buildvcs=false",
			"-ldflags", "-s -w -buildid= -X odradek/node/buildinfo.release="+r.version, "-o", path, ".")
		return err
	}
	path, own := filepath.Join(dir, "odradek"), filepath.Join(dir, "odradek")
	if err := build(path, r.arch); err != nil {
		return err
	}
	if r.arch != runtime.GOARCH { // one that runs here tells how it completes
		own = filepath.Join(dir, "own")
		if err := build(own, runtime.GOARCH); err != nil {
			return err
		}
	}
	if r.bash, err = command(nil, own, "completion", "bash"); err != nil {
		return err
	}
	if r.license, err = os.ReadFile("LICENSE"); err != nil {
		return err
	}
	r.roots, _ = os.ReadFile("/etc/ssl/certs/ca-certificates.crt") // without it the image trusts what it is told to
	r.binary, err = os.ReadFile(path)
	return err
}

// file is one of those that lie in this package.
func (r *release) file(name string) []byte {
	content, err := files.ReadFile("files/" + name)
	if err != nil {
		panic(err) // it is part of this package
	}
	return []byte(strings.ReplaceAll(string(content), "VERSION", r.version))
}

func (r *release) kubernetes() ([]byte, error) { return r.file("kubernetes.yaml"), nil }
