package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"strings"
	"time"
)

// entry is a file in an archive. A name that ends with / is a directory.
type entry struct {
	name    string
	mode    int64
	content []byte
	owner   int // uid and gid
}

// tarball writes the entries in order, all with the same modification time.
func tarball(at time.Time, entries []entry) ([]byte, error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, e := range entries {
		h := &tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.content)), ModTime: at, Typeflag: tar.TypeReg, Uid: e.owner, Gid: e.owner, Format: tar.FormatGNU}
		if strings.HasSuffix(e.name, "/") {
			h.Typeflag = tar.TypeDir
		}
		if e.owner == 0 {
			h.Uname, h.Gname = "root", "root"
		}
		if err := w.WriteHeader(h); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return out.Bytes(), err
}

func compress(content []byte) ([]byte, error) {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(content); err != nil {
		return nil, err
	}
	err = w.Close()
	return out.Bytes(), err
}

func compressed(at time.Time, entries []entry) ([]byte, error) {
	plain, err := tarball(at, entries)
	if err != nil {
		return nil, err
	}
	return compress(plain)
}

// archive builds the tarball for any Linux distribution. You unpack it and run ./odradek serve.
func (r *release) archive() ([]byte, error) {
	top := "odradek-" + r.version + "/"
	manifest, err := r.kubernetes()
	if err != nil {
		return nil, err
	}
	return compressed(r.at, append([]entry{
		{top, 0o755, nil, 0},
		{top + "LICENSE", 0o644, r.license, 0},
		{top + "NOTICE", 0o644, r.notice, 0},
		{top + "kubernetes.yaml", 0o644, manifest, 0},
		{top + "odradek", 0o755, r.binary, 0},
		{top + "odradek.bash", 0o644, r.bash, 0},
		{top + "odradek.service", 0o644, r.file("odradek.service"), 0},
		{top + "server.properties", 0o644, r.file("server.properties"), 0},
	}, r.docsIn(top)...))
}
