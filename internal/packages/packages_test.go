package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/internal/testkit/need"
)

// TestReproducible checks that building a release twice gives the same bytes, and that dpkg-deb can read the Debian
// package.
func TestReproducible(t *testing.T) {
	r := &release{version: "1.2.3", arch: "amd64", at: time.Unix(1_700_000_000, 0).UTC(), binary: []byte("program"), bash: []byte("completion"), license: []byte("licence")}
	for name, build := range map[string]func() ([]byte, error){"archive": r.archive, "deb": r.deb, "image": r.image, "chart": r.chart} {
		a, err := build()
		if err != nil {
			t.Fatal(err)
		}
		if b, _ := build(); !bytes.Equal(a, b) {
			t.Errorf("two builds of %s differ", name)
		}
	}
	if text, _ := r.kubernetes(); !strings.Contains(string(text), "image: odradek:1.2.3") {
		t.Error("the Kubernetes example does not name the release")
	}
	need.Tool(t, "dpkg-deb")
	deb, err := r.deb()
	path := filepath.Join(t.TempDir(), "odradek.deb")
	if err != nil || os.WriteFile(path, deb, 0o644) != nil {
		t.Fatal(err)
	}
	output, err := exec.Command("dpkg-deb", "--info", path).CombinedOutput()
	if err != nil || !strings.Contains(string(output), "Version: 1:1.2.3") {
		t.Errorf("%v: %s", err, output)
	}
	output, err = exec.Command("dpkg-deb", "--contents", path).CombinedOutput()
	if err != nil || !strings.Contains(string(output), "-rw------- root/root") ||
		!strings.Contains(string(output), "./usr/bin/odradek") {
		t.Errorf("%v: %s", err, output)
	}
}

// Helm accepts only semantic versions.
func TestChartVersion(t *testing.T) {
	for version, want := range map[string]string{"1.2.3": "1.2.3", "1.02.3": "0.0.0-v1-02-3", "1.2~rc1": "0.0.0-v1-2-rc1",
		"0.20240101120000.0a1b": "0.0.0-v0-20240101120000-0a1b"} {
		if got := (&release{version: version}).chartVersion(); got != want {
			t.Errorf("%s: %s, want %s", version, got, want)
		}
	}
}
