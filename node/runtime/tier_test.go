package runtime

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/disk/object/jobs"
	"odradek/disk/segment"
	"odradek/disk/vfs"
)

func TestTierStartupErrors(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	dir := filepath.ToSlash(t.TempDir())
	for want, set := range map[string][]string{
		"tier.url: credentials=env needs": {"tier.url=s3://logs?region=r&endpoint=http://127.0.0.1:1"},
		"tier.encryption.key.file: cannot read": {"tier.url=file://" + dir,
			"tier.encryption.key.file=" + dir + "/absent"},
	} {
		n, err := setup{fs: newPowerDisk().mount(), set: set}.start()
		if err == nil {
			n.Kill()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// The disks have no descriptors for sendfile, so responses read the cache as they do with TLS.
func TestReadCache(t *testing.T) {
	metadata, data := newPowerDisk().mount(), newPowerDisk().mount()
	if err := data.Mkdir(jobs.CacheDir); err != nil {
		t.Fatal(err)
	}
	if _, err := data.Create(jobs.CacheDir + "/99.chunk"); err != nil {
		t.Fatal(err)
	}
	o := Options{FS: []vfs.FS{metadata, data}, Paths: []string{"/metadata", "/data"},
		Log: slog.New(slog.DiscardHandler), Index: segment.Options{IndexBytes: 1 << 16}}
	for _, setting := range []string{"listeners=PLAINTEXT://127.0.0.1:0", "log.index.size.max.bytes=65536",
		"metadata.log.dir=/metadata", "log.dirs=/data", "tier.url=file://" + filepath.ToSlash(t.TempDir()),
		"remote.log.storage.system.enable=true", "tier.segment.bytes=300", "log.retention.check.interval.ms=10",
		"remote.log.manager.task.interval.ms=10"} {
		key, value, _ := strings.Cut(setting, "=")
		o.Config = append(o.Config, contract.KeyValue{Key: key, Value: value})
	}
	n, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	cached := func(fs vfs.FS) int {
		names, _ := fs.List(jobs.CacheDir)
		return len(names)
	}
	if cached(data) != 0 {
		t.Error("the cache was not emptied at startup")
	}
	c := mustDial(t, n)
	if err := c.createTopic("t", 1, "remote.storage.enable=true", "local.retention.bytes=1"); err != nil {
		t.Fatal(err)
	}
	produceAll(t, c, "t", 0, 20)
	eventually(t, "the first segment is deleted", func() bool {
		names, err := data.List("t-0")
		return err == nil && !strings.Contains(strings.Join(names, " "), "00000000000000000000.log")
	})
	wantNumbers(t, n, "t", 20)
	if cached(data) == 0 || cached(metadata) != 0 {
		t.Errorf("the cache has %d files with the partitions, and %d with the metadata", cached(data), cached(metadata))
	}
	if traffic := n.objectTraffic(); traffic.Downloaded == 0 || traffic.Uploaded == 0 {
		t.Errorf("the counters are %+v", traffic)
	}
	stop(t, n)
	if cached(data) != 0 {
		t.Error("the cache was not emptied at shutdown")
	}
}
