// Command packages builds the release artifacts: archives, a Homebrew formula, the test kits, a Debian package, a
// container image, a Helm chart and a Kubernetes example. scripts/package runs it. The output is reproducible for a
// given commit and Go version, because it uses no system tool and gives every file the time of the commit.
package main

import (
	"cmp"
	"embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"odradek/node/buildinfo"
)

//go:embed all:files
var files embed.FS

// release holds the contents of the packages.
type release struct {
	version  string
	revision string
	arch     string // GOARCH
	at       time.Time
	binary   []byte
	operator []byte // only in the image
	bash     []byte // the Bash completion script
	license  []byte
	notice   []byte
	roots    []byte // certificates that the image trusts

	docs []entry // the documentation, with its paths in the source tree
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

func run() error {
	version := flag.String("version", buildinfo.Number, "version of the release")
	arch := flag.String("arch", runtime.GOARCH,
		"CPU architecture of the Debian package and the container image: amd64 or arm64")
	list := flag.String("for", "all",
		"platforms to build archives and test kits for: all, here, or a list such as darwin-arm64,linux-amd64")
	kits := flag.Bool("kits", false, "build only the test kits")
	classes := flag.String("classes", "",
		"directory with the compiled classes of the Java test kit; without it, that kit is not built")
	flag.Parse()
	if flag.NArg() != 1 {
		return errors.New("usage: scripts/package [-version 1.2.3] [-arch arm64] [-for here] OUT")
	}
	chosen, err := choose(*list)
	if err != nil {
		return err
	}
	r := &release{version: cmp.Or(*version, buildinfo.Number), arch: *arch}
	if err := r.read(); err != nil {
		return err
	}
	if *kits {
		return r.writeKits(outputDir(flag.Arg(0)), chosen, *classes)
	}
	return r.writePackages(outputDir(flag.Arg(0)), chosen)
}

// outputDir is the directory to which the packages are written.
type outputDir string

// put writes the file that make returns, and prints its path.
func (f outputDir) put(name string, make func() ([]byte, error)) error {
	content, err := make()
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	path := filepath.Join(string(f), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		return err
	}
	fmt.Println(path)
	return nil
}

func (r *release) writePackages(out outputDir, chosen []platform) error {
	linux, err := choose("linux-" + r.arch)
	if err != nil {
		return fmt.Errorf("invalid -arch %s; expected amd64 or arm64", r.arch)
	}
	if r.binary, err = r.compile(linux[0]); err != nil {
		return err
	}
	if r.operator, err = r.compileModule("clientlib/operator", linux[0]); err != nil {
		return err
	}
	if r.bash, err = command(nil, "go", "run", "-trimpath", ".", "completion", "bash"); err != nil {
		return err
	}
	// Without this file, the image trusts only configured CAs.
	r.roots, _ = os.ReadFile("/etc/ssl/certs/ca-certificates.crt")
	for _, p := range chosen {
		binary, err := r.compile(p)
		if err != nil {
			return err
		}
		name, content, err := r.archiveFor(p, binary)
		if err := out.put(name, func() ([]byte, error) { return content, err }); err != nil {
			return err
		}
	}
	if r.revision != "" { // the formula builds a commit
		err = out.put("odradek.rb", r.formula)
	}
	return errors.Join(err,
		out.put(fmt.Sprintf("odradek_%s_%s.deb", r.version, r.arch), r.deb),
		out.put(fmt.Sprintf("odradek-%s-%s.oci.tar", r.version, r.arch), r.image),
		out.put("kubernetes.yaml", r.kubernetes),
		out.put(fmt.Sprintf("odradek-%s.tgz", r.chartVersion()), r.chart))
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

// readCommit determines the revision and the time of the files. A source tree without git has no revision, and gets
// the earliest time that a ZIP archive can hold.
func (r *release) readCommit() error {
	if _, err := os.Stat(".git"); errors.Is(err, os.ErrNotExist) {
		r.at = time.Date(1980, time.January, 1, 0, 0, 0, 0, time.UTC)
		return nil
	}
	out, err := command(nil, "git", "log", "-1", "--format=%ct %H")
	if err != nil {
		return err
	}
	var seconds int64
	_, err = fmt.Sscan(string(out), &seconds, &r.revision)
	r.at = time.Unix(seconds, 0).UTC()
	return err
}

// read checks the release's version, and reads the files that every package includes.
func (r *release) read() error {
	err := r.readCommit()
	if err != nil {
		return err
	}
	if r.version[0] < '0' || r.version[0] > '9' || strings.Trim(r.version, "0123456789abcdefghijklmnopqrstuvwxyz.+~") != "" {
		return fmt.Errorf("invalid version %q; expected a version such as 1.2.3", r.version)
	}
	if r.license, err = os.ReadFile("LICENSE"); err != nil {
		return err
	}
	if r.docs, err = readDocs("."); err != nil {
		return err
	}
	r.notice, err = notices()
	return err
}

// file returns an embedded file.
func (r *release) file(name string) []byte {
	content, err := files.ReadFile("files/" + name)
	if err != nil {
		panic(err) // the file is embedded
	}
	return []byte(strings.ReplaceAll(string(content), "VERSION", r.version))
}

func (r *release) kubernetes() ([]byte, error) {
	return []byte(strings.ReplaceAll(string(r.file("kubernetes.yaml")), "odradek:"+r.version, r.imageName())), nil
}
