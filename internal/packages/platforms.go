package main

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// platform is an operating system and CPU architecture, with its names in other ecosystems.
type platform struct {
	os, arch string // GOOS and GOARCH
	wheel    string // the platform tags of a Python wheel
	npm      string // process.platform and process.arch
	maven    string // the activation of a Maven profile
}

// platforms lists the build targets. The binary needs no C library.
var platforms = []platform{
	{"linux", "amd64", "manylinux2014_x86_64.musllinux_1_1_x86_64", "linux-x64",
		"<name>linux</name><arch>amd64</arch>"},
	{"linux", "arm64", "manylinux2014_aarch64.musllinux_1_1_aarch64", "linux-arm64",
		"<name>linux</name><arch>aarch64</arch>"},
	{"darwin", "amd64", "macosx_13_0_x86_64", "darwin-x64", "<family>mac</family><arch>x86_64</arch>"},
	{"darwin", "arm64", "macosx_13_0_arm64", "darwin-arm64", "<family>mac</family><arch>aarch64</arch>"},
	{"windows", "amd64", "win_amd64", "win32-x64", "<family>windows</family><arch>amd64</arch>"},
}

func (p platform) String() string { return p.os + "-" + p.arch }

func (p platform) program() string {
	if p.os == "windows" {
		return "odradek.exe"
	}
	return "odradek"
}

// choose parses "all", "here" or a comma-separated list of platforms.
func choose(list string) (chosen []platform, err error) {
	if list == "all" {
		return platforms, nil
	}
	for name := range strings.SplitSeq(strings.ToLower(list), ",") {
		if name = strings.ReplaceAll(strings.TrimSpace(name), "/", "-"); name == "here" {
			name = runtime.GOOS + "-" + runtime.GOARCH
		}
		i := slices.IndexFunc(platforms, func(p platform) bool { return p.String() == name })
		if i < 0 {
			return nil, fmt.Errorf("invalid -for %s; expected all, here, or a list of platforms from %v", name,
				platforms)
		}
		chosen = append(chosen, platforms[i])
	}
	return chosen, nil
}

// compile returns the program for a platform.
func (r *release) compile(p platform) ([]byte, error) { return r.compileModule(".", p) }

// compileModule returns the program in the root directory of a module.
func (r *release) compileModule(module string, p platform) ([]byte, error) {
	dir, err := os.MkdirTemp("", "odradek-package")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "odradek")
	if _, err := command([]string{"CGO_ENABLED=0", "GOOS=" + p.os, "GOARCH=" + p.arch, "GOFLAGS=", "GOAMD64=v1"},
		"go", "-C", module, "build", "-trimpath", "-buildvcs=false",
		"-ldflags", "-s -w -buildid= -X odradek/node/buildinfo.release="+r.version+
			" -X odradek/node/buildinfo.commit="+r.revision, "-o", path, "."); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// zipped returns a ZIP archive with the entries in order, all with the same time.
func zipped(at time.Time, entries []entry) ([]byte, error) {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, e := range entries {
		h := &zip.FileHeader{Name: e.name, Method: zip.Deflate, Modified: at}
		h.SetMode(fs.FileMode(e.mode))
		f, err := w.CreateHeader(h)
		if err == nil {
			_, err = f.Write(e.content)
		}
		if err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

// archiveFor returns the name and the content of a platform's archive.
func (r *release) archiveFor(p platform, binary []byte) (name string, content []byte, err error) {
	name, top := fmt.Sprintf("odradek-%s-%v", r.version, p), "odradek-"+r.version+"/"
	entries := []entry{{top + "LICENSE", 0o644, r.license, 0}, {top + "NOTICE", 0o644, r.notice, 0},
		{top + p.program(), 0o755, binary, 0}}
	entries = append(entries, r.docsIn(top)...)
	switch p.os {
	case "windows":
		content, err = zipped(r.at, entries)
		return name + ".zip", content, err
	case "linux":
		linux := *r
		linux.binary = binary
		content, err = linux.archive()
	default:
		content, err = compressed(r.at, append(entries, entry{top + "odradek.bash", 0o644, r.bash, 0}))
	}
	return name + ".tar.gz", content, err
}

// formula returns a Homebrew formula that builds the current commit.
func (r *release) formula() ([]byte, error) {
	checkout, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	at := url.URL{Scheme: "file", Path: filepath.ToSlash(checkout)} // it escapes text that Ruby would interpret
	return []byte(strings.NewReplacer("CHECKOUT", at.String(), "REVISION", r.revision).Replace(
		string(r.file("odradek.rb")))), nil
}

// notices returns the licenses of the libraries that the program links on any platform.
func notices() ([]byte, error) {
	var modules []string
	for _, system := range []string{"linux", "darwin", "windows"} {
		said, err := command([]string{"GOOS=" + system, "CGO_ENABLED=0"}, "go", "list", "-deps", "-f",
			"{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}{{end}}{{end}}", ".")
		if err != nil {
			return nil, err
		}
		modules = append(modules, strings.FieldsFunc(string(said), func(r rune) bool { return r == '\n' })...)
	}
	slices.Sort(modules)
	out := []byte("Odradek is licensed under the Apache License 2.0; see LICENSE. The binary contains the Go runtime " +
		"and standard library,\nwhich have the same license as golang.org/x/sys, and the following libraries.\n")
	for _, line := range slices.Compact(modules) {
		module, dir, _ := strings.Cut(line, "\t")
		var found []string
		for _, pattern := range []string{"*LICEN[CS]E*", "COPYING*", "NOTICE*"} {
			more, _ := filepath.Glob(filepath.Join(dir, pattern))
			found = append(found, more...)
		}
		if len(found) == 0 {
			return nil, fmt.Errorf("module %s has no license file", module)
		}
		for _, path := range found {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			out = fmt.Appendf(out, "\n==== %s: %s\n\n%s", module, filepath.Base(path), text)
		}
	}
	return out, nil
}
