package tiercmd_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/disk/object/memstore"
	"odradek/disk/object/storetest"
	"odradek/internal/testkit/need"
)

// bucket is an S3 server that denies the requests whose verb and key match a pattern.
type bucket struct {
	*memstore.Store
	denied atomic.Pointer[regexp.Regexp]
}

func (b *bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	verb, query := r.Method, r.URL.Query()
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	source, _ := url.PathUnescape(r.Header.Get("X-Amz-Copy-Source")) // the client has escaped it
	if query.Has("list-type") {
		verb, key = "LIST", query.Get("prefix")
	} else if _, source, _ = strings.Cut(strings.TrimPrefix(source, "/"), "/"); source != "" {
		verb = "COPY"
	}
	body, _ := io.ReadAll(r.Body) // a truncated body fails the checksum later
	data, exists := b.Bytes(key)
	switch denied := b.denied.Load(); {
	case denied != nil && denied.MatchString(verb+" "+key):
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
	case verb == "LIST":
		b.list(w, r, key)
	case verb == "COPY":
		data, _ = b.Bytes(source)
		b.Set(key, data)
		fmt.Fprint(w, `<CopyObjectResult><ETag>"0"</ETag></CopyObjectResult>`)
	case verb == http.MethodPut:
		b.Set(key, body)
	case verb == http.MethodDelete:
		b.Remove(key)
	case exists:
		http.ServeContent(w, r, "", time.Now(), strings.NewReader(string(data)))
	default:
		http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
	}
}

func (b *bucket) list(w io.Writer, r *http.Request, prefix string) {
	page, _, _ := b.List(r.Context(), prefix, r.URL.Query().Get("start-after"), r.URL.Query().Get("delimiter") != "")
	fmt.Fprint(w, "<ListBucketResult><Name>odradek</Name>")
	for _, o := range page {
		if strings.HasSuffix(o.Key, "/") {
			fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", o.Key)
		} else {
			fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", o.Key, o.Size)
		}
	}
	fmt.Fprint(w, "</ListBucketResult>")
}

// TestEachOperationHasItsOwnFailure denies one kind of request at a time, while the others succeed.
func TestEachOperationHasItsOwnFailure(t *testing.T) {
	need.Slow(t)
	b := &bucket{Store: memstore.New()}
	server := httptest.NewServer(b)
	t.Cleanup(server.Close)
	storetest.UseCredentials(t.Setenv)
	from := storetest.URL(server.URL, "prod")
	c := start(t, 1, t.TempDir(), "tier.url="+from, backup, "backup.interval.ms=100", "backup.retention.ms=60000",
		"backup.exclude.topics=short", "tier.cache.bytes=0")
	for _, topic := range []string{"a", "short"} {
		c.run("topic create " + topic + tiered)
		c.produce(topic, 0, 8)
		c.waitUntilTiered(topic)
	}
	failure := func(operation string) (f clientlib.StoreFailure) {
		brokers, _ := c.admin.TierStatus(t.Context())
		all := brokers[0].Failures
		if i := slices.IndexFunc(all, func(f clientlib.StoreFailure) bool { return f.Operation == operation }); i >= 0 {
			f = all[i]
		}
		return f
	}
	expectDenied := func(line string) func() { return func() { c.expect(1, "access denied", line+" --timeout 1s") } }
	for _, x := range []struct {
		operation, denied string
		cause             func()
	}{
		{"upload", `PUT .*\.segment`, func() { c.produce("a", 0, 3) }},
		{"download", `GET .*\.segment`, func() {
			c.try("consume a --from 2001-01-01T00:00:00Z -n 1 --timeout 1s")
		}},
		{"audit", `LIST .*/topics/.`, func() {
			expectDenied("tier verify")()
			c.produce("a", 0, 3)
			c.waitUntilUploaded("a")
		}},
		{"point", `PUT .*\.pack`, expectDenied("backup create")},
		{"owner", `GET .*/owner`, func() {}},
		{"retention", `PUT .*\.manifest`, func() { c.deleteRecords("short", 25) }},
		{"delete", `DELETE`, func() { c.deleteRecords("short", 45) }},
		{"copy", `COPY`, func() { c.run("restore --topic a=copy --from " + from) }},
	} {
		b.denied.Store(regexp.MustCompile("^" + x.denied))
		x.cause()
		// Meanwhile, ownership checks and restore points succeed several times. They must not clear the failure.
		c.waitUntil("a lasting failure of "+x.operation, func() bool { return failure(x.operation).For > time.Second })
		if _, out, _ := c.try("cluster health -o json"); !strings.Contains(out, "access denied") {
			t.Errorf("while %s fails, health prints %q", x.operation, out)
		}
		b.denied.Store(nil)
		c.waitUntil("the recovery of "+x.operation, func() bool { return failure(x.operation).Operation == "" })
	}
}

// TestVerifyNamesThePointThatItReleases prevents a restore point from expiring. It denies reads of the segment object
// that replaces the restore point's pack object.
func TestVerifyNamesThePointThatItReleases(t *testing.T) {
	b := &bucket{Store: memstore.New()}
	server := httptest.NewServer(b)
	t.Cleanup(server.Close)
	storetest.UseCredentials(t.Setenv)
	b.denied.Store(regexp.MustCompile(`^PUT .*\.segment`))
	c := start(t, 1, t.TempDir(), "tier.url="+storetest.URL(server.URL, "prod"), backup, "backup.interval.ms=100",
		"backup.retention.ms=400")
	c.run("topic create a-1" + tiered)
	c.run("topic create b" + tiered)
	c.createRestorePoint()
	c.expect(0, "releasing no restore point", "tier verify b --delete-unknown")
	c.produce("a-1", 0, 1)
	c.createRestorePoint()
	b.denied.Store(regexp.MustCompile(`^GET .*\.segment`))
	kept := func() bool {
		brokers, _ := c.admin.TierStatus(t.Context())
		return slices.ContainsFunc(brokers[0].Failures,
			func(f clientlib.StoreFailure) bool { return f.Operation == "expiry" })
	}
	c.waitUntil("a kept point", kept)
	c.expect(0, "would give up restore point", "tier verify --delete-unknown --dry-run")
	c.expect(0, "stays, because it may have the last copy of offsets 0 to ", "tier verify b --delete-unknown")
	c.expect(0, "dry run: this gives up restore point", "tier release-point a-1 --dry-run")
	c.expect(2, "add --yes", "tier release-point a-1")
	c.expect(2, "is not compacted", "tier accept-corruption a-1 --yes")
	for _, other := range []string{"release-point b", "release-lost-key", "delete-kept b"} {
		c.expect(0, "nothing to do", "tier "+other+" --yes")
	}
	_, _, log := c.try("tier verify a-1 --delete-unknown --timeout 1s")
	if !regexp.MustCompile(`releasing restore point \d+, .* of a-1-0\n`).MatchString(log) {
		t.Errorf("the command prints %q, want the released point", log)
	}
	c.waitUntil("the release of the point", func() bool { return !kept() })
}

// A broker that restarts forgets the verification, although it leads the same partitions afterwards.
func TestVerifyContinuesAfterARestart(t *testing.T) {
	b := &bucket{Store: memstore.New()}
	server := httptest.NewServer(b)
	t.Cleanup(server.Close)
	storetest.UseCredentials(t.Setenv)
	c := start(t, 1, t.TempDir(), "tier.url="+storetest.URL(server.URL, "prod"), "tier.scrub.bytes.per.second=0")
	c.run("topic create a" + tiered)
	c.produce("a", 0, 8)
	c.waitUntilTiered("a")
	objects, _, err := b.List(t.Context(), "", "", false)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		if data, _ := b.Bytes(o.Key); strings.HasSuffix(o.Key, ".segment") {
			data[200]++
			b.Set(o.Key, data)
		}
	}
	b.denied.Store(regexp.MustCompile(`GET .*\.segment`)) // the verification cannot end before the restart
	restart := sync.OnceFunc(func() {
		c.stop()
		b.denied.Store(nil)
		if err := c.nodes.Node(1).Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.waitUntilTiered("a")
	})
	report, err := c.admin.VerifyTierWith(t.Context(), clientlib.VerifyOptions{ReadData: true},
		func(string) { restart() })
	if err != nil || report.Partitions[0].DamagedOffsets == 0 {
		t.Errorf("the verification missed the corruption: %+v, %v", report, err)
	}
}
