package runtime

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/image"
)

// A node logs one warning for an insecure listener, and none for a safe one.
func TestInsecureListenerWarnings(t *testing.T) {
	const plainUsers = `org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";`
	for name, c := range map[string]struct {
		set   []config.Entry
		words []string // empty if no warning is expected
	}{
		"loopback":      {[]config.Entry{{Key: "listeners", Value: "PLAINTEXT://127.0.0.1:9092"}}, nil},
		"open":          {[]config.Entry{{Key: "listeners", Value: "PLAINTEXT://:9092"}}, []string{"read and write everything", "listeners=PLAINTEXT", "listener.security.protocol.map", "authorizer.class.name"}},
		"bare password": {[]config.Entry{{Key: "listeners", Value: "SASL_PLAINTEXT://:9092"}, {Key: "sasl.enabled.mechanisms", Value: "PLAIN"}, {Key: "listener.name.sasl_plaintext.plain.sasl.jaas.config", Value: plainUsers}}, []string{"cross the network", "SASL_SSL"}},
		"no user":       {[]config.Entry{{Key: "listeners", Value: "SASL_PLAINTEXT://127.0.0.1:9092"}, {Key: "sasl.enabled.mechanisms", Value: "SCRAM-SHA-256"}}, []string{"no user yet", "--add-scram"}},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, err := config.ParseNode(config.Hide(c.set))
			if err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			var g guard
			if err := g.read(cfg, c.set, slog.New(slog.NewTextHandler(&out, nil))); err != nil {
				t.Fatal(err)
			}
			g.warnAboutInsecureListeners(g.bound(), image.Empty())
			if n := strings.Count(out.String(), "\n"); n != min(len(c.words), 1) {
				t.Errorf("%d lines: %s", n, out.String())
			}
			for _, w := range c.words {
				if !strings.Contains(out.String(), w) {
					t.Errorf("%q is missing from %s", w, out.String())
				}
			}
		})
	}
}
