package runtime

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/disk/vfs"
	"odradek/disk/vfs/osfs"
)

// A client outside the Kafka protocol needs a valid password and DESCRIBE permission on the cluster.
func TestVisit(t *testing.T) {
	var users []*image.UserScramCredentialRecord
	for _, name := range []string{"admin", "alice"} {
		u, err := security.NewCredential(name, security.ScramSHA512, "pencil", []byte("salt"), security.IterationsMin)
		if err != nil {
			t.Fatal(err)
		}
		users = append(users, u)
	}
	dir := t.TempDir()
	o := Options{FS: []vfs.FS{osfs.New(dir)}, Paths: []string{dir}, Log: slog.New(slog.DiscardHandler), Users: users}
	for _, line := range []string{"listeners=SASL_PLAINTEXT://127.0.0.1:0",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
		"super.users=User:admin;User:bob",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required " +
			`user_bob="pen" user_eve="";`} {
		key, value, _ := strings.Cut(line, "=")
		o.Config = append(o.Config, contract.KeyValue{Key: key, Value: value})
	}
	n, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer n.Kill()
	for _, c := range []struct {
		user     string
		password security.Secret
		want     error
	}{
		{"admin", "pencil", nil}, {"admin", "pencil", nil}, {"admin", "pen", ErrVisitor}, {"admin", "", ErrVisitor},
		{"alice", "pencil", ErrMayNot}, {"bob", "pen", nil}, {"eve", "", ErrVisitor},
		{"nobody", "pencil", ErrVisitor},
	} {
		if err := n.Visit(c.user, c.password, "10.0.0.1"); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.user, err, c.want)
		}
	}
}

func TestOneUserDoesNotHoldUpThePasswordChecksOfAnother(t *testing.T) {
	var v passwordVerifier
	check := func(name string) bool {
		u, err := security.NewCredential(name, security.ScramSHA256, "pencil", []byte("salt"), security.IterationsMin)
		return err == nil && v.verify(u, "pencil")
	}
	first := check("busy")
	for v.hashing.TryAcquire("busy") {
	}
	if !first || !check("other") || !check("busy") { // The last check hits the cache.
		t.Error("a valid password is rejected")
	}
}
