package cli

import (
	"os"
	"strings"
	"testing"
)

func TestDiagnosisPrintsNoSecret(t *testing.T) {
	cmd := clusterDiagnose()
	if err := cmd.ParseFlags([]string{"--config", "my client", "--password-file", "pw", "-X", "sasl.username=a",
		"-X", "sasl.password=x.id=hunter2", "-X", "sasl.jaas.config=hunter2"}); err != nil {
		t.Fatal(err)
	}
	const want = `--password-file pw --config 'my client' -X sasl.username=a -X sasl.password="${SASL_PASSWORD:?}" ` +
		`-X sasl.jaas.config="${SASL_JAAS_CONFIG:?}"`
	if got := connectionFlags(cmd); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDiagnosisOfWrongPaths(t *testing.T) {
	t.Chdir(t.TempDir())
	if os.MkdirAll("copy/orders-0", 0o700) != nil || os.WriteFile("node", []byte("node.id=1"), 0o600) != nil {
		t.Fatal("cannot create the files")
	}
	if os.Mkdir("etc", 0o700) != nil || os.Link("node", "etc/server.properties") != nil {
		t.Fatal("cannot create the configuration directory")
	}
	for paths, want := range map[string]string{
		"etc": "check the path", "absent": "expected a node's configuration file", "node": "does not set log.dirs",
		"node copy": "is not a directory", "copy copy": "the same directory", "copy": "no procedure for this state",
	} {
		if r := runLine(t, "cluster diagnose "+paths); r.code == 0 || !strings.Contains(r.stdout+r.stderr, want) {
			t.Errorf("%s: got %+v, want %q", paths, r, want)
		}
	}
}
