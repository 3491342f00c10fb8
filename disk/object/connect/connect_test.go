package connect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/disk/object/storetest"
)

func TestOpenDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	store, prefix, err := Open("file:///"+strings.TrimPrefix(filepath.ToSlash(dir), "/"), 0)
	if err == nil {
		err = store.Put(t.Context(), prefix+"id/owner", strings.NewReader("token"), 5)
	}
	if err != nil {
		t.Fatal(err)
	}
	if data, err := os.ReadFile(filepath.Join(dir, "id", "owner")); string(data) != "token" {
		t.Errorf("the file holds %q, %v", data, err)
	}
}

func TestOpenBucket(t *testing.T) {
	storetest.UseCredentials(t.Setenv)
	url := storetest.URL("http://127.0.0.1:1", "a/b")
	if _, prefix, err := Open(url, 0); prefix != "a/b/" || err != nil {
		t.Errorf("got the prefix %q, %v", prefix, err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	store, _, err := Open(url, 0)
	if store != nil || err == nil || !strings.Contains(err.Error(), "AWS_ACCESS_KEY_ID") {
		t.Errorf("without credentials: got %v, %v", store, err)
	}
}

func TestReadKeys(t *testing.T) {
	first, second := strings.Repeat("A", 43)+"=", strings.Repeat("/", 42)+"8="
	path := filepath.Join(t.TempDir(), "keys")
	for text, want := range map[string]string{
		"\ufeff# new\r\n" + first + "\r\n\r\n " + second: "",
		"\n# none\n":           "contains no key",
		first + "\nnot-a-key!": "line 2 of the encryption key file " + path + " is not base64",
		"c2VjcmV0":             "holds 6 bytes, but a key has 32",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		keys, err := ReadKeys(path)
		if want == "" && (err != nil || len(keys) != 2 || keys[0][0] != 0 || keys[1][31] != 255) ||
			want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %d keys and %v, want %q", text, len(keys), err, want)
		}
	}
	if _, err := ReadKeys(path + ".absent"); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("a missing file returned %v", err)
	}
}
