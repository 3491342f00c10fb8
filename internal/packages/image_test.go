package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testkit/need"
)

// TestDockerArchive follows the steps of docker load: manifest.json names the configuration and the layers, and the
// digest of each uncompressed layer must match the configuration.
func TestDockerArchive(t *testing.T) {
	archive, err := (&release{version: "1.2~rc1+a", arch: "amd64", binary: []byte("program")}).image()
	if err != nil {
		t.Fatal(err)
	}
	tree := unpack(t, archive, "tar", "-xf", "package")
	decode := func(path string, value any) {
		t.Helper()
		if text, err := fs.ReadFile(tree, path); err != nil || json.Unmarshal(text, value) != nil {
			t.Fatalf("%s: %v: %s", path, err, text)
		}
	}
	var images []struct {
		Config           string
		RepoTags, Layers []string
	}
	decode("manifest.json", &images)
	if len(images) != 1 || !slices.Equal(images[0].RepoTags, []string{"odradek:1.2_rc1_a"}) {
		t.Fatalf("manifest.json: %+v", images)
	}
	var config struct {
		Config struct{ Entrypoint []string }
		RootFS struct {
			DiffIDs []string `json:"diff_ids"`
		}
	}
	decode(images[0].Config, &config)
	var digests []string
	for _, path := range images[0].Layers {
		packed, _ := fs.ReadFile(tree, path)
		layer, err := gzip.NewReader(bytes.NewReader(packed))
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		plain, _ := io.ReadAll(layer)
		digests = append(digests, newBlob("", plain).Digest)
	}
	if len(digests) == 0 || !slices.Equal(digests, config.RootFS.DiffIDs) || len(config.Config.Entrypoint) != 1 {
		t.Errorf("the layers %v do not match the configuration %+v", digests, config)
	}
}

// TestSkopeoReadsImage has an independent implementation read the archive in both formats.
func TestSkopeoReadsImage(t *testing.T) {
	need.Tool(t, "skopeo")
	archive, err := (&release{version: "1.2.3", arch: "amd64", binary: []byte("program")}).image()
	path := filepath.Join(t.TempDir(), "image.tar")
	if err != nil || os.WriteFile(path, archive, 0o644) != nil {
		t.Fatal(err)
	}
	for _, format := range []string{"docker-archive", "oci-archive"} {
		source := format + ":" + path + ":odradek:1.2.3"
		out, err := exec.Command("skopeo", "--insecure-policy", "copy", source, "dir:"+t.TempDir()).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "Writing manifest") {
			t.Errorf("skopeo copy %s: %v\n%s", source, err, out)
		}
	}
}

// TestChartHasHelpers guards against go:embed, which omits names that start with an underscore by default.
func TestChartHasHelpers(t *testing.T) {
	chart, err := (&release{version: "1.2.3"}).chart()
	if err != nil {
		t.Fatal(err)
	}
	packaged := unpack(t, chart, "tar", "-xzf", "package")
	err = fs.WalkDir(os.DirFS("files/chart"), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			_, err = fs.Stat(packaged, filepath.Join("odradek", path))
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestImageHasOperator(t *testing.T) {
	archive, err := (&release{version: "1.2.3", arch: "amd64", operator: []byte("the operator")}).image()
	if err != nil {
		t.Fatal(err)
	}
	tree := unpack(t, archive, "tar", "-xf", "package")
	var images []struct{ Layers []string }
	if text, err := fs.ReadFile(tree, "manifest.json"); err != nil || json.Unmarshal(text, &images) != nil {
		t.Fatalf("manifest.json: %v: %s", err, text)
	}
	layer, _ := fs.ReadFile(tree, images[0].Layers[0])
	program, err := fs.ReadFile(unpack(t, layer, "tar", "-xzf", "package"), "usr/bin/odradek-operator")
	if err != nil || string(program) != "the operator" {
		t.Errorf("got %q, %v", program, err)
	}
}
