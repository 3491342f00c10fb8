//go:build unix

package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// await waits until the output contains text.
func (o *output) await(t *testing.T, text string) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !strings.Contains(o.String(), text); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the output lacks %q:\n%s", text, o)
		}
	}
}

// SIGHUP reloads certificates. A node that is still waiting for a majority of the controllers has none to reload, and
// keeps running.
func TestReloadWhileStarting(t *testing.T) {
	f := flagsFor(filepath.Join(t.TempDir(), "data"), "node.id=1",
		"controller.quorum.voters=1@127.0.0.1:1,2@127.0.0.1:2,3@127.0.0.1:3", "controller.listener.names=C",
		"listeners=PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0")
	f.cluster = "4L6g3nShT-eMCtK--X86sw"
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := new(output)
	done := make(chan error, 1)
	go func() { done <- serve(ctx, f, out) }()
	out.await(t, "odradek starts")
	// Without a handler, the signal would kill the test process.
	if err := syscall.Kill(syscall.Getpid(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// If you change a password in the file and send SIGHUP, the node warns that the old password still applies.
func TestReloadWarnsAboutChangedKeys(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	write := func(password string) {
		text := "listeners=SASL_PLAINTEXT://127.0.0.1:0\nadmin.listener=\nsasl.enabled.mechanisms=PLAIN\n" +
			"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"" + password +
			"\";\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("leaked")
	end, out := serving(t, &serveFlags{data: filepath.Join(t.TempDir(), "data"), config: file})
	for _, c := range []struct{ password, told string }{{"changed", "keys=sasl.jaas.config"},
		{"\\\"", "would not start again"}} {
		write(c.password)
		if err := syscall.Kill(syscall.Getpid(), syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		out.await(t, c.told)
	}
	if err := end(); err != nil || strings.Contains(out.String(), "leaked") {
		t.Errorf("%v\n%s", err, out)
	}
}
