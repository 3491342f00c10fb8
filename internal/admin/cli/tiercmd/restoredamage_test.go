package tiercmd_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

type restoreResult struct {
	Topics []struct{ Topic string }
	Lost   []struct {
		Topic                              string
		Partition, FirstOffset, LastOffset int
	}
	Warnings []string
}

// remaining returns the records that a restore has not listed as lost.
func (s restoreResult) remaining(records []string) []string {
	return slices.DeleteFunc(slices.Clone(records), func(r string) bool {
		var partition, offset int
		_, _ = fmt.Sscanf(r, "%d/%d/", &partition, &offset)
		for _, l := range s.Lost {
			if l.Partition == partition && l.FirstOffset <= offset && offset <= l.LastOffset {
				return true
			}
		}
		return false
	})
}

// objects returns the files of a topic in the store whose names end with a suffix.
func (c *cluster) objects(topic, suffix string) []string {
	topics, _ := c.admin.Topics(c.t.Context(), topic)
	return slices.DeleteFunc(findFiles(c.t, c.store, suffix), func(p string) bool {
		return !strings.Contains(p, base64.RawURLEncoding.EncodeToString(topics[0].ID[:]))
	})
}

// corrupt changes one byte of a file, or removes the file if at is negative.
func corrupt(t *testing.T, path string, at int) {
	data, err := os.ReadFile(path)
	if err == nil && at < 0 {
		err = os.Remove(path)
	} else if err == nil {
		data[at]++
		err = os.WriteFile(path, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (c *cluster) stop() {
	if err := c.nodes.Node(1).Stop(); err != nil {
		c.t.Fatal(err)
	}
}

func TestRestoreWhatIsLeft(t *testing.T) {
	old := start(t, 1, t.TempDir(), backup)
	old.run("topic create a" + tiered)
	old.produce("a", 0, 8)
	old.waitUntilTiered("a")
	old.createRestorePoint()
	records, segments := old.records("a"), old.objects("a", ".segment")
	old.stop()
	c := start(t, 1, old.store)
	corrupt(t, segments[2], 200)
	c.run("restore FROM --dry-run")
	c.expect(1, "a-0: offsets 40 to 59: ", "restore FROM --dry-run --read-data")

	// The brokers find this damage, because the command does not read the records.
	const local = "restore FROM --topic a=local -c remote.storage.enable=false"
	c.expect(1, "--allow-loss:\nlocal-0: offsets 40 to 59: ", local)
	c.expect(0, "lost 20 offsets, which consumers skip:\n  local-0: offsets 40 to 59: ", local+" --allow-loss")
	c.wantRecords("local", slices.DeleteFunc(slices.Clone(records), func(r string) bool {
		return (r[2] == '4' || r[2] == '5') && r[3] != '/'
	}))

	warnsOfKeys := func(r restoreResult) bool { return strings.Contains(fmt.Sprint(r.Warnings), "keys can reappear") }
	intact := decode[restoreResult](c, "restore FROM --allow-loss --dry-run")
	corrupt(t, segments[0], -1)
	for _, path := range findFiles(t, old.store, ".manifest") {
		corrupt(t, path, -1)
	}
	c.expect(1, "nothing was restored", "restore FROM")
	dry := decode[restoreResult](c, "restore FROM --allow-loss --dry-run")
	done := decode[restoreResult](c, "restore FROM --allow-loss")
	if got := fmt.Sprint(done.Lost); got != "[{a 0 0 19} {a 0 40 59}]" || fmt.Sprint(dry.Lost) != got {
		t.Errorf("the dry run lists %v, and the restore %v", dry.Lost, done.Lost)
	}
	if warnsOfKeys(intact) || !warnsOfKeys(done) {
		t.Errorf("the warnings are %q with the manifest, and %q without it", intact.Warnings, done.Warnings)
	}
	c.wantRecords("a", done.remaining(records))
	c.waitUntil("the copies", func() bool { return decode[[]status](c, "tier status a")[0].BorrowedBytes == 0 })
	c.run("tier verify")
}

// damagingWriter is a stderr that damages the backup when the command prints its retention warning. At that time, the
// command has already verified the backup.
type damagingWriter struct {
	strings.Builder
	damage func()
}

func (s *damagingWriter) Write(p []byte) (int, error) {
	if s.damage != nil && strings.Contains(string(p), "retention") {
		s.damage()
		s.damage = nil
	}
	return s.Builder.Write(p)
}

func TestObjectIsLostDuringARestore(t *testing.T) {
	old := start(t, 1, t.TempDir(), backup, "tier.segment.bytes=1000000")
	old.run("topic create a")
	for range 3 {
		old.produce("a", 0, 1)
		old.createRestorePoint()
	}
	records, packs := old.records("a"), findFiles(t, old.store, ".pack")
	old.stop()
	c := start(t, 1, old.store, "log.retention.hours=1")
	var out strings.Builder
	var done restoreResult
	log := &damagingWriter{damage: func() { corrupt(t, packs[len(packs)-2], -1) }}
	code := c.exec(t.Context(), "restore FROM --allow-loss -o json", "", &out, log)
	if err := json.Unmarshal([]byte(out.String()), &done); err != nil || fmt.Sprint(done.Lost) != "[{a 0 10 19}]" ||
		len(done.Warnings) != 1 {
		t.Fatalf("exit code %d\n%s%s", code, out.String(), log.String())
	}
	c.wantRecords("a", done.remaining(records))
}

func TestManifestIsLostDuringARestore(t *testing.T) {
	old := start(t, 1, t.TempDir(), backup)
	old.run("topic create a" + tiered)
	old.produce("a", 0, 8)
	old.waitUntilTiered("a")
	old.createRestorePoint()
	records, manifests := old.records("a"), old.objects("a", ".manifest")
	old.stop()
	c := start(t, 1, old.store, "log.retention.hours=1")
	log := &damagingWriter{damage: func() {
		for _, path := range manifests {
			_ = os.Remove(path) // the source may have purged an earlier one
		}
	}}
	if code := c.exec(t.Context(), "restore FROM", "", io.Discard, log); code != 1 ||
		!strings.Contains(log.String(), "the restore has stopped") {
		t.Fatalf("exit code %d\n%s", code, log.String())
	}
	c.expect(0, "continuing the interrupted restore", "restore FROM --allow-loss")
	c.wantRecords("a", records)
}

func TestRestoreWithoutCatalog(t *testing.T) {
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	secured := []string{authorizer, "super.users=User:ANONYMOUS"}
	old := start(t, 1, t.TempDir(), append(secured, backup)...)
	for _, line := range []string{"topic create a", "user add alice --new-password-file " + password,
		"acl add --allow alice --operation read --topic a", "quota set --user alice --produce 1MB",
		"config alter --brokers message.max.bytes=2000000"} {
		old.run(line)
	}
	old.produce("a", 0, 1)
	first := old.createRestorePoint()
	old.run("topic create b")
	old.produce("b", 0, 1)
	old.createRestorePoint()
	a, b, catalogs := old.records("a"), old.records("b"), findFiles(t, old.store, ".catalog")
	old.stop()
	corrupt(t, catalogs[len(catalogs)-1], 70)

	c := start(t, 1, old.store, secured...)
	c.expect(1, "--allow-loss", "restore FROM")
	done := decode[restoreResult](c, "restore FROM --allow-loss")
	if len(done.Topics) != 2 || len(done.Lost) > 0 || c.run("user list") != "" {
		t.Fatalf("restored %+v and the users %q", done, c.run("user list"))
	}
	c.wantRecords("a", a)
	c.wantRecords(done.Topics[1].Topic, b)
	c.expect(2, "restores no topics", "restore FROM --security-only --topic a")
	c.expect(1, "select another point", "restore FROM --security-only")
	c.expect(0, "restored 0 topics", fmt.Sprint("restore FROM --security-only --point ", first.Number))
	for _, list := range []string{"user list", "acl list", "quota list"} {
		if got := c.run(list); !strings.Contains(got, "alice") {
			t.Errorf("%s prints %q", list, got)
		}
	}
	if got := c.run("config describe --brokers"); strings.Contains(got, "message.max.bytes") {
		t.Errorf("the cluster has the defaults %q", got)
	}
}

func TestRestoreEndsWithoutProgress(t *testing.T) {
	key := keyFile(t, 1)
	old := start(t, 1, t.TempDir(), backup, "tier.encryption.key.file="+key)
	old.run("topic create a")
	old.produce("a", 0, 1)
	old.createRestorePoint()
	c := start(t, 1, old.store)
	c.expect(2, "positive duration", "restore FROM --stall-timeout 0")
	code, _, log := c.try("restore FROM --stall-timeout 1s --key-file " + key)
	if _, end, _ := strings.Cut(log, "has made no progress"); code != 1 || !strings.Contains(end, "add that key") {
		t.Errorf("exit code %d\n%s", code, log)
	}
}
