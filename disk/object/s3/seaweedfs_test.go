package s3_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/disk/object"
	"odradek/disk/object/s3"
	"odradek/disk/object/storetest"
	"odradek/internal/testkit/need"
)

func TestSeaweedFS(t *testing.T) {
	need.Slow(t)
	storetest.UseCredentials(t.Setenv)
	server, err := storetest.StartSeaweedFS(t.TempDir())
	if errors.Is(err, storetest.ErrNoSeaweedFS) {
		need.Missing(t, err.Error())
	}
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	if err := server.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	open := func(bucket, credentials string) *s3.Store {
		store, err := s3.New(s3.Options{Bucket: bucket, Region: storetest.Region, Endpoint: server.Endpoint,
			Credentials: credentials, Timeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		return store
	}

	t.Run("conformance", func(t *testing.T) {
		if err := storetest.Check(t.Context(), open(storetest.Bucket, ""), "prefix/id/"); err != nil {
			t.Fatal(err)
		}
	})
	t.Run("missing bucket", func(t *testing.T) {
		_, err := open("absent", "").Get(t.Context(), "owner", 0, -1, nil)
		if err == nil || errors.Is(err, object.ErrNotFound) || !strings.Contains(err.Error(), "absent does not exist") {
			t.Fatalf("got %v", err)
		}
	})
	t.Run("rotated credentials", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "credentials")
		store := open(storetest.Bucket, "file:"+path)
		for _, step := range []struct{ secret, want string }{
			{"wrong-secret", "rejected the credentials (SignatureDoesNotMatch): check the credentials in " + path},
			{storetest.SecretKey, object.ErrNotFound.Error()},
		} {
			text := "[default]\naws_access_key_id = test\naws_secret_access_key = " + step.secret
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := store.Get(t.Context(), "owner", 0, -1, nil)
			if err == nil || !strings.Contains(err.Error(), step.want) || strings.Contains(err.Error(), step.secret) {
				t.Errorf("got %v, want %q", err, step.want)
			}
		}
	})
}
