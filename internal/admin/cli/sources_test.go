package cli

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"odradek/internal/base/input/jsonfile/fieldtest"
)

func TestIncompleteProfiles(t *testing.T) {
	read := func(path string) error { return new(profiles).read(path) }
	fieldtest.Format{Type: reflect.TypeFor[profiles](), Read: read,
		Sample: `{"current":"a","profiles":{"a":{"bootstrap":"127.0.0.1:1","config":"/client.properties",` +
			`"registry":"http://127.0.0.1:2"}}}`,
		Optional: []string{"profiles.bootstrap", "profiles.config", "profiles.registry"}}.Run(t)
	err := read(writeTemp(t, "{\"current\":\"\",\"profiles\":{\n\"a\":{\"bootstrp\":\"127.0.0.1:1\"}}}"))
	if err == nil || !strings.Contains(err.Error(), `line 2: profile a needs the field "bootstrap" or "config"`) {
		t.Errorf("profile without a cluster: %v", err)
	}
}

func writeTemp(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "input")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// connectionError returns the error of preparing a client. It does not open a connection.
func connectionError(t *testing.T, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	command(t.Context(), append([]string{"produce", "t", "--rate=-1"}, args...), nil, io.Discard, &stderr)
	if strings.Contains(stderr.String(), "--rate and -p") {
		return ""
	}
	return stderr.String()
}

func isolateProfiles(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv(bootstrapVariable, "")
}

func saveProfile(t *testing.T, current string, p profile) {
	t.Helper()
	if err := (&profiles{Current: current, Profiles: map[string]profile{"p": p}}).write(); err != nil {
		t.Fatal(err)
	}
}

// Every client property gets an invalid value from each source, with each kind of authentication.
func TestPropertyErrorsNameTheSource(t *testing.T) {
	isolateProfiles(t)
	const sasl = "security.protocol=SASL_SSL\nsasl.mechanism="
	rejected := map[string]bool{}
	for _, base := range []string{"", sasl + "PLAIN\nsasl.username=ann\nsasl.password=pw\n",
		sasl + "OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url=https://127.0.0.1:1/token\n" +
			"sasl.oauthbearer.client.id=id\nsasl.oauthbearer.client.secret=secret\n"} {
		baseFile := writeTemp(t, "bootstrap.servers=127.0.0.1:1\n"+base)
		if got := connectionError(t, "--config", baseFile); got != "" {
			t.Fatalf("valid properties %q: %s", base, got)
		}
		for _, s := range settings {
			property := s.key + "=invalid"
			file := writeTemp(t, "bootstrap.servers=127.0.0.1:1\n"+property+"\n"+withoutProperty(base, s.key))
			got := connectionError(t, "--config", file)
			if got == "" {
				continue // The property accepts any text, or is unused with this kind of authentication.
			}
			rejected[s.key] = true
			if !strings.Contains(got, "--config "+file+", line 2") {
				t.Errorf("%s in a file: %s", property, got)
			}
			saveProfile(t, "p", profile{Config: file})
			if got := connectionError(t); !strings.Contains(got, "profile p, file "+file+", line 2") {
				t.Errorf("%s in a profile: %s", property, got)
			}
			got = connectionError(t, "--config", baseFile, "-X", property)
			if !strings.Contains(got, "odradek: -X") && !strings.Contains(got, s.key+" is set by -X") {
				t.Errorf("%s in -X: %s", property, got)
			}
		}
	}
	t.Logf("%d of %d properties rejected the value", len(rejected), len(settings))
	if len(rejected) < len(settings)/2 {
		t.Error("too few properties rejected the value")
	}
}

func withoutProperty(properties, key string) (rest string) {
	for line := range strings.Lines(properties) {
		if !strings.HasPrefix(line, key+"=") {
			rest += line
		}
	}
	return rest
}

func TestBootstrapErrorsNameTheSource(t *testing.T) {
	isolateProfiles(t)
	const invalid = "no-port"
	expect := func(want string, args ...string) {
		t.Helper()
		if got := connectionError(t, args...); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	file := writeTemp(t, "\nbootstrap.servers="+invalid)
	expect(file+", line 2", "--config", file)
	expect("--bootstrap", "--bootstrap", invalid)
	saveProfile(t, "p", profile{Bootstrap: invalid})
	expect("profile p in ")
	saveProfile(t, "p", profile{Config: writeTemp(t, "acks=1")})
	expect("profile p has no brokers")
	saveProfile(t, "deleted", profile{Bootstrap: invalid})
	expect(`profiles.json: field "current": profile deleted does not exist`)
	t.Setenv(bootstrapVariable, invalid)
	expect(bootstrapVariable)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(bootstrapVariable, listener.Addr().String())
	listener.Close()
	var stderr strings.Builder
	command(t.Context(), []string{"topic", "list"}, nil, io.Discard, &stderr)
	if !strings.Contains(stderr.String(), "the address is set by "+bootstrapVariable) {
		t.Errorf("refused connection: %s", &stderr)
	}
}
