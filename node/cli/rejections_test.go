package cli

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/internal/base/freeport"
)

const (
	withACLs = "--set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer "
	asVoter  = "--set controller.listener.names=C --set listeners=PLAINTEXT://127.0.0.1:0,C://FREE " +
		"--set listener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT "
	inQuorum    = asVoter + "--set controller.quorum.voters=1@FREE,2@TAKEN "
	directoryID = "JEXY6aqzQY-32P5TStzaFg"
	ownerFile   = "version=1\ncluster.id=CLUSTER\nnode.id=1\ndirectory.id=" + directoryID + "\n"
)

// rejection is a command line that serve rejects. DIR is an empty directory, FREE and TAKEN are loopback addresses,
// and CLUSTER is the ID of the cluster that --join asks.
type rejection struct {
	args  string
	want  string // in the error of serve and in the output of doctor
	files map[string]string
	env   string
	// joinSupplies is true if doctor --join takes the missing value from the cluster.
	joinSupplies bool
}

var rejections = []rejection{
	{args: "--set num.partitions=many", want: "many"},
	{args: "--set num.partition=1", want: "num.partition"},
	{args: "--set log.format=xml", want: "log.format=xml"},
	{args: "--set recorder.max.bytes=5", want: "too small"},
	{args: "--config DIR/none", want: "none"},
	{args: "--set admin.listener=9644", want: "invalid admin.listener"},
	{args: "--set admin.listener=127.0.0.1:99999", want: "invalid port"},
	{args: "--set admin.listener=192.0.2.1:9644", want: "admin.listener: listen"},
	{args: "--set admin.listener=TAKEN", want: "another node may be using"},
	{args: "--set admin.listener=FREE --set listeners=PLAINTEXT://FREE", want: "both use port"},
	{args: "--set listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT --set sasl.enabled.mechanisms=OAUTHBEARER " +
		"--set sasl.oauthbearer.jwks.endpoint.url=file:/keys", want: "setting sasl.oauthbearer.expected.issuer"},
	{args: "--set admin.listener=FREE --set admin.ssl=true", want: "no certificate is configured"},
	{args: "--set admin.listener=FREE --set admin.ssl.keystore.location=x", want: "no effect without admin.ssl"},
	{args: "--set admin.listener=FREE --set admin.token.file=DIR/none", want: "admin.token.file"},
	{args: "--set listeners=PLAINTEXT://192.0.2.1:9092", want: "no such address"},
	{args: "--set listeners=PLAINTEXT://TAKEN", want: "another process is using the port"},
	{args: "--set max.connections.per.ip.overrides=no..name:1", want: "max.connections.per.ip.overrides"},
	{args: "--set listeners=SSL://FREE --set inter.broker.listener.name=SSL --set ssl.keystore.location=DIR/none",
		want: "none"},
	{args: withACLs + "--set super.users=User:ANONYMOUS --set listeners=PLAINTEXT://:0", want: "anyone could act"},
	{args: withACLs + inQuorum, want: "cannot identify this node"},
	{args: "--set schema.registry.listener=FREE --set listeners=PLAINTEXT://FREE", want: "both use port"},
	{args: "--set schema.registry.listener=FREE --set schema.registry.ssl=true", want: "no certificate is configured"},
	{args: "--set schema.registry.listener=FREE --set listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT " +
		"--set inter.broker.listener.name=PLAINTEXT --set sasl.enabled.mechanisms=SCRAM-SHA-512",
		want: "no SASL credentials of its own"},
	{args: "--add-scram alice", want: "--add-scram"},
	{env: usersFile + "=DIR/none", want: usersFile},
	{env: "ODRADEK_SCRAM_FILE=x", want: "did you mean"},
	{args: "--standalone --replace", want: "mutually exclusive"},
	{args: "--no-initial-controllers --standalone", want: "joins an existing quorum"},
	{args: "--first-voter one", want: "invalid --first-voter"},
	{args: "--initial-controllers one", want: "invalid entry"},
	{args: inQuorum + "--standalone", want: "configures a static quorum"},
	{args: "--replace", want: "the only voter"},
	{args: "--standalone", want: "needs a controller listener"},
	{args: inQuorum, want: "no cluster ID is set", joinSupplies: true},
	{args: "--cluster-id é", want: "not printable ASCII"},
	{args: "--set log.dirs=DIR/a,DIR/b/../a", want: "only once"},
	{args: "--set log.dirs=DIR/a/b", files: map[string]string{"a": ""}, want: "not a directory"},
	{args: "--set log.dirs=DIR/a/b --set metadata.log.dir=DIR/m", files: map[string]string{"a": ""},
		want: "no directory in log.dirs is usable"},
	{args: "--set node.id=7", files: map[string]string{"a/meta.properties": ownerFile}, want: "belongs to node 1"},
	{files: map[string]string{"a/meta.properties": "version=9\n"}, want: "meta.properties"},
	{files: map[string]string{"a/odradek-streams": "odradek 9\n"}, want: "odradek-streams"},
	{args: "--set log.dirs=DIR/a,DIR/b", want: "same directory.id",
		files: map[string]string{"a/meta.properties": ownerFile, "b/meta.properties": ownerFile}},
	{args: "--set log.dirs=DIR/a,DIR/b", want: "must belong to the same cluster", files: map[string]string{
		"a/meta.properties": ownerFile, "b/meta.properties": strings.Replace(ownerFile, "CLUSTER", "other", 1)}},
	{args: "--set metadata.log.dir=DIR/m", files: map[string]string{"a/__cluster_metadata-0/x": ""},
		want: "contains the metadata log"},
}

// prepare writes the files of a rejection, and returns its directory and its arguments.
func (r *rejection) prepare(t *testing.T, free, taken string) (dir string, args []string) {
	dir = t.TempDir()
	fill := strings.NewReplacer("DIR", dir, "FREE", free, "TAKEN", taken, "=CLUSTER", "=one").Replace
	for name, text := range r.files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(fill(text)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if name, value, ok := strings.Cut(fill(r.env), "="); ok {
		t.Setenv(name, value)
	}
	t.Setenv("KAFKA_LISTENERS", "PLAINTEXT://127.0.0.1:0")
	t.Setenv("KAFKA_ADMIN_LISTENER", "127.0.0.1:0")
	// doctor connects to the advertised address, which must be on loopback.
	protocol := map[bool]string{true: "SSL", false: "PLAINTEXT"}[strings.Contains(r.args, "SSL://")]
	t.Setenv("KAFKA_ADVERTISED_LISTENERS", protocol+"://"+taken)
	return dir, append([]string{"--data", dir + "/a"}, strings.Fields(fill(r.args))...)
}

func filesIn(dir string) (paths []string) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	})
	return paths
}

func TestDoctorReportsEveryRejection(t *testing.T) {
	addresses, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	free, broker := addresses[0], addresses[1]
	f := flagsFor(t.TempDir()+"/data", "listeners=PLAINTEXT://"+broker)
	f.cluster = "one"
	end, _ := serving(t, f)
	defer func() { _ = end() }()
	for i, r := range rejections {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			dir, args := r.prepare(t, free, broker)
			before := filesIn(dir)
			for _, mode := range [][]string{nil, {"--join", broker}} {
				if mode != nil && r.joinSupplies {
					continue
				}
				out, code := runDoctor(t, slices.Concat(args, mode)...)
				if code == 0 || !strings.Contains(out, r.want) {
					t.Errorf("doctor %s %v: exit code %d, want %q in:\n%s", r.args, mode, code, r.want, out)
				}
			}
			if after := filesIn(dir); !slices.Equal(before, after) {
				t.Errorf("doctor changed the files from %v to %v", before, after)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			cmd := Serve(Services{})
			cmd.SetArgs(args)
			cmd.SetOut(new(output))
			cmd.SetErr(new(output))
			if err := cmd.ExecuteContext(ctx); err == nil || !strings.Contains(err.Error(), r.want) {
				t.Errorf("serve %s: %v, want %q", r.args, err, r.want)
			}
		})
	}
}

func TestDoctorAcceptsWhatServeAccepts(t *testing.T) {
	addresses, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	f := flagsFor(t.TempDir()+"/new/data", "listeners=PLAINTEXT://"+addresses[0], "admin.listener="+addresses[1])
	check := func(when string) {
		given, cfg, err := f.gather()
		if err != nil {
			t.Fatal(err)
		}
		if errs := f.dryRun(given, cfg); len(errs) > 0 {
			t.Errorf("%s: %v", when, errs)
		}
	}
	check("before the first start")
	end, _ := serving(t, f)
	check("while the node runs")
	if err := end(); err != nil {
		t.Fatal(err)
	}
	check("after shutdown")
}
