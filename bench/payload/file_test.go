package payload

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadFile(t *testing.T) {
	const two, position = `{"a":1}|{"a":2}`, `{"topic":"t","partition":0,"offset":1,`
	for _, test := range []struct{ content, values, failure string }{
		{content: "\ufeff{\"a\":1}\r\n\r\n{\"a\":2}", values: two},
		{content: "\xff\xfea\x00\r\x00\n\x00b\x00", values: "a|b"},
		{content: "K\xf6ln\nKöln", values: "K\xf6ln|Köln"},
		{content: `[{"a":1}, {"a":2}]`, values: two},
		{content: "{\n \"a\": 1\n}\n{\n \"a\": 2\n}\n", values: two},
		{content: "[1,2]\n[3]\n", values: "[1,2]|[3]"},
		{content: "[INFO] a\n b\n", values: "[INFO] a| b"},
		{content: position + `"value":"a"}` + "\n" + position + `"valueBase64":"AAE="}`, values: "a|\x00\x01"},
		{content: "[\n{\"a\":1},\n", failure: "invalid JSON"},
		{content: "\n" + `[{"a":1},{"a":`, failure: "invalid JSON in the value that starts on line 2"},
		{content: "// orders\n[\n1\n]", failure: "line 2 has only"},
		{content: " \n", failure: "no records"},
		{content: "\x1f\x8b\x08\x00", failure: "records.txt"},
		{content: "a\n" + strings.Repeat("x", valueBytesLimit+1), failure: "record 2 has 65537 bytes"},
	} {
		path := filepath.Join(t.TempDir(), "records.txt")
		if err := os.WriteFile(path, []byte(test.content), 0o600); err != nil {
			t.Fatal(err)
		}
		set, _, err := ReadFile(path)
		if err != nil {
			if test.failure == "" || !strings.Contains(err.Error(), test.failure) {
				t.Errorf("%.40q: %v", test.content, err)
			}
		} else if got := bytes.Join(set.Values, []byte("|")); string(got) != test.values {
			t.Errorf("%.40q: got %.40q, want %q", test.content, got, test.values+test.failure)
		}
	}
}

func TestLargeFileSuggestsASample(t *testing.T) {
	path := filepath.Join(t.TempDir(), "records.txt")
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, fileBytesLimit+1)); err != nil {
		t.Fatal(err)
	}
	if _, _, err := ReadFile(path); err == nil || !strings.Contains(err.Error(), "64 MiB: a sample") {
		t.Errorf("got the error %v", err)
	}
}
