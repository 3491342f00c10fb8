package jaasfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/security"
)

const property = "-Djava.security.auth.login.config="

func TestPath(t *testing.T) {
	for options, want := range map[string]string{
		"-Xmx1G":                                    "",
		"-Xmx1G " + property + "/a.conf -Dx=y":      "/a.conf",
		property + "=/a.conf":                       "/a.conf",
		property + "/a.conf\r":                      "/a.conf",
		property + `"/my files/a.conf"`:             "/my files/a.conf",
		`"` + property + `/a.conf"`:                 "/a.conf",
		property + "file:///a%20b.conf":             "/a b.conf",
		property + "/a.conf " + property + "b.conf": "b.conf",
	} {
		if got := Path(options); got != want {
			t.Errorf("%q: got %q, want %q", options, got, want)
		}
	}
}

func TestClientSection(t *testing.T) {
	const client = `KafkaClient { PlainLoginModule required username="file" password="p\\\"w"; };`
	for _, c := range []struct{ file, username, wantUser, wantError string }{
		{file: `KafkaServer { X required; }; ` + client, wantUser: "file"},
		{file: "\ufeff" + client + "\r\n", wantUser: "file"},
		{file: "broken {", username: "property", wantUser: "property"},
		{file: "broken {", wantError: "section 1 does not have the form"},
		{file: "// nothing", wantError: "is empty"},
	} {
		path := filepath.Join(t.TempDir(), "client.jaas")
		if err := os.WriteFile(path, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		set := map[string]string{"sasl.mechanism": "PLAIN", "sasl.username": c.username}
		get, err := WithClient(func(key string) (string, bool) { return set[key], set[key] != "" }, property+path)
		if c.wantError != "" {
			if err == nil || !strings.Contains(err.Error(), c.wantError) || !strings.Contains(err.Error(), path) {
				t.Errorf("%q: got %v", c.file, err)
			}
			continue
		}
		got, err := security.ReadCredentials(get)
		if err != nil || got.User != c.wantUser || c.wantUser == "file" && got.Password != `p\"w` {
			t.Errorf("%q: got %+v, %v", c.file, got, err)
		}
	}
}

func FuzzSplitJaasFile(f *testing.F) {
	f.Add(`KafkaServer { M required a="b\"}"; }; x.KafkaServer { };`)
	f.Fuzz(func(t *testing.T, text string) {
		sections, _ := security.SplitJaasFile(text)
		for _, s := range sections {
			again, err := security.SplitJaasFile("Name { " + string(s.Modules) + " };")
			if err != nil || len(again) != 1 || again[0].Modules != s.Modules {
				t.Errorf("section %q changes when it is read again: %v", s.Name, err)
			}
		}
	})
}
