package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestBothAdminTokensWorkDuringARotation(t *testing.T) {
	const old, next = "the-old-admin-token", "the-new-admin-token"
	path := filepath.Join(t.TempDir(), "token")
	expect := func(oldWorks bool, err error) {
		t.Helper()
		if err != nil || isToken(path, old) != oldWorks || !isToken(path, next) || isToken(path, "") {
			t.Fatalf("old token: %t, new token: %t: %v", isToken(path, old), isToken(path, next), err)
		}
	}
	expect(true, errors.Join(os.WriteFile(path, []byte(old), 0o600),
		os.WriteFile(path+".alternate", []byte(next), 0o600)))
	expect(false, os.Rename(path+".alternate", path))
}

func TestNewAdminTokenWorksDuringTheRename(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	for i := range 200 {
		token := fmt.Sprint("the-admin-token-", i)
		if err := os.WriteFile(path+".alternate", []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
		renamed, accepted := make(chan error, 1), true
		go func() { renamed <- os.Rename(path+".alternate", path) }()
		for accepted && len(renamed) == 0 {
			accepted = isToken(path, token)
		}
		if err := <-renamed; err != nil || !accepted {
			t.Fatalf("rotation %d: accepted: %t: %v", i, accepted, err)
		}
	}
}
