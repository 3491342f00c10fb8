package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// user is the unprivileged user that the image runs as. Other images without an operating system use the same ID.
const user = 65532

// blob is a file of an OCI layout. Its name is its digest.
type blob struct {
	MediaType string `json:"mediaType"`
	Digest    string `json:"digest"`
	Size      int    `json:"size"`
	content   []byte
}

func newBlob(kind string, content []byte) blob {
	return blob{kind, fmt.Sprintf("sha256:%x", sha256.Sum256(content)), len(content), content}
}

func jsonBlob(kind string, value any) (blob, error) {
	text, err := json.Marshal(value)
	return newBlob(kind, text), err
}

// image returns an OCI layout as a tar archive, for podman load, docker load and skopeo copy. It contains only the
// programs and the files that they need.
func (r *release) image() ([]byte, error) {
	root := []entry{
		{"etc/", 0o755, nil, 0},
		{"etc/passwd", 0o644, fmt.Appendf(nil, "odradek:x:%d:%d::/var/lib/odradek:/\n", user, user), 0},
		{"etc/ssl/", 0o755, nil, 0},
		{"etc/ssl/certs/", 0o755, nil, 0},
		{"etc/ssl/certs/ca-certificates.crt", 0o644, r.roots, 0},
		{"tmp/", 0o1777, nil, 0},
		{"usr/", 0o755, nil, 0},
		{"usr/bin/", 0o755, nil, 0},
		{"usr/bin/odradek", 0o755, r.binary, 0},
		{"usr/bin/odradek-operator", 0o755, r.operator, 0},
		{"var/", 0o755, nil, 0},
		{"var/lib/", 0o755, nil, 0},
		{"var/lib/odradek/", 0o750, nil, user},
	}
	plain, err := tarball(r.at, root)
	if err != nil {
		return nil, err
	}
	packed, err := compress(plain)
	if err != nil {
		return nil, err
	}
	layer := newBlob("application/vnd.oci.image.layer.v1.tar+gzip", packed)
	config, err := jsonBlob("application/vnd.oci.image.config.v1+json", map[string]any{
		"created": r.at.Format(time.RFC3339), "architecture": r.arch, "os": "linux",
		"config": json.RawMessage(r.file("image.json")),
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{newBlob("", plain).Digest}},
	})
	if err != nil {
		return nil, err
	}
	manifest, err := jsonBlob("application/vnd.oci.image.manifest.v1+json", map[string]any{
		"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": config, "layers": []blob{layer}})
	if err != nil {
		return nil, err
	}
	return r.imageArchive(manifest, config, layer)
}

// imageName is the name and tag of the image. A tag cannot contain the + and ~ of a version.
func (r *release) imageName() string {
	return "odradek:" + strings.NewReplacer("+", "_", "~", "_").Replace(r.version)
}

// imageArchive writes the format of docker save: an OCI layout with an additional manifest.json. Docker's classic image
// store reads only manifest.json. Its containerd store reads index.json, and takes the name from an annotation.
func (r *release) imageArchive(manifest, config, layer blob) ([]byte, error) {
	index, err := json.Marshal(map[string]any{
		"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json",
		"manifests": []map[string]any{{
			"mediaType": manifest.MediaType, "digest": manifest.Digest, "size": manifest.Size,
			"platform": map[string]string{"os": "linux", "architecture": r.arch},
			"annotations": map[string]string{"org.opencontainers.image.ref.name": r.imageName(),
				"io.containerd.image.name": "docker.io/library/" + r.imageName()},
		}}})
	if err != nil {
		return nil, err
	}
	docker, err := json.Marshal([]map[string]any{
		{"Config": config.path(), "RepoTags": []string{r.imageName()}, "Layers": []string{layer.path()}}})
	if err != nil {
		return nil, err
	}
	out := []entry{
		{"oci-layout", 0o644, []byte(`{"imageLayoutVersion":"1.0.0"}`), 0},
		{"index.json", 0o644, index, 0},
		{"manifest.json", 0o644, docker, 0},
		{"blobs/", 0o755, nil, 0},
		{"blobs/sha256/", 0o755, nil, 0},
	}
	for _, b := range []blob{manifest, config, layer} {
		out = append(out, entry{b.path(), 0o644, b.content, 0})
	}
	return tarball(r.at, out)
}

func (b blob) path() string { return "blobs/" + strings.Replace(b.Digest, ":", "/", 1) }
