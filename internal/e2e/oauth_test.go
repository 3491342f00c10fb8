package e2e

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2/clientcredentials"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/idp"
	"odradek/internal/testkit/testcluster"
)

// tokenLifetime is short, so that a test sees several tokens expire.
const tokenLifetime = 6 * time.Second

func startProvider(t *testing.T, life time.Duration) *idp.Provider {
	t.Helper()
	p, err := idp.Start(life)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// oauthSettings returns the settings with which Odradek or Kafka accepts a provider's tokens.
func oauthSettings(p *idp.Provider) map[string]string {
	return map[string]string{"sasl.enabled.mechanisms": "OAUTHBEARER", "sasl.oauthbearer.jwks.endpoint.url": p.KeysURL(),
		"sasl.oauthbearer.expected.issuer": p.URL, "sasl.oauthbearer.expected.audience": idp.Audience}
}

// oauthNodeSettings returns the settings of an Odradek node whose only listener uses OAUTHBEARER.
func oauthNodeSettings(p *idp.Provider, set ...string) []string {
	for key, value := range oauthSettings(p) { // any order: the keys are distinct
		set = append(set, key+"="+value)
	}
	return append(set, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT", "inter.broker.listener.name=PLAINTEXT")
}

func startOAuthNode(t *testing.T, p *idp.Provider, skewSeconds string, set ...string) *node {
	return start(t, oauthNodeSettings(p, append(set, "sasl.oauthbearer.clock.skew.seconds="+skewSeconds)...)...)
}

func franzLogin(p *idp.Provider, account string) kgo.Opt {
	grant := clientcredentials.Config{ClientID: account, ClientSecret: idp.Secret(account), TokenURL: p.TokenURL()}
	return kgo.SASL(oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := grant.Token(ctx)
		if err != nil {
			return oauth.Auth{}, err
		}
		return oauth.Auth{Token: token.AccessToken}, nil
	}))
}

// accountFile writes the properties with which Java clients and odradek commands authenticate.
func accountFile(t *testing.T, p *idp.Provider, account string) string {
	t.Helper()
	const module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLogin"
	path := filepath.Join(t.TempDir(), "client.properties")
	text := strings.Join([]string{"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER",
		"sasl.jaas.config=" + module + "Module required;", "sasl.login.callback.handler.class=" + module + "CallbackHandler",
		"sasl.oauthbearer.token.endpoint.url=" + p.TokenURL(), "sasl.oauthbearer.client.credentials.client.id=" + account,
		"sasl.oauthbearer.client.credentials.client.secret=" + idp.Secret(account), ""}, "\n")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// writer is a client that produces to the topic t for as long as it can.
type writer struct {
	written  func() int64
	rejected func() bool
}

// checkTokenRenewal checks that a client keeps writing while its tokens expire and the provider rotates its key, and is
// rejected once its account is closed.
func checkTokenRenewal(t *testing.T, begin func(n *node, p *idp.Provider) writer) {
	p := startProvider(t, tokenLifetime)
	n := startOAuthNode(t, p, "1")
	createTopic(t, client(t, n, franzLogin(p, "admin")), "t", 1)
	w := begin(n, p)
	until(t, "it writes", func() bool { return w.written() > 0 })
	if err := p.Rotate(); err != nil {
		t.Fatal(err)
	}
	expired := time.Now().Add(tokenLifetime) // by then, all tokens signed with the first key have expired
	until(t, "its tokens have expired", func() bool { return time.Now().After(expired) })
	before := w.written()
	until(t, "it writes with a token of the next key", func() bool { return w.written() > before })
	if p.Issued("alice") < 2 || w.rejected() || strings.Contains(n.Said(), "authentication failed: ") {
		t.Fatalf("after %d tokens, the client was rejected: %t", p.Issued("alice"), w.rejected())
	}
	t.Logf("%d tokens; sessions that expired before re-authentication: %d", p.Issued("alice"),
		strings.Count(n.Said(), "before its token expired"))
	p.CloseAccount("alice")
	until(t, "it is rejected", w.rejected)
	checkNoSecrets(t, n, idp.Secret("alice"), "eyJhbGci") // the prefix of every JWT
}

// checkNoSecrets checks that no secret appears in a node's log or on its admin pages.
func checkNoSecrets(t *testing.T, n *node, secrets ...string) {
	t.Helper()
	outputs := map[string]string{"its log": n.Said()}
	for _, page := range []string{"/metrics/detail", "/debug/stats", "/debug/pprof/cmdline", "/readyz?verbose"} {
		resp, err := http.Get("http://" + n.admin + page)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		outputs[page] = string(body)
	}
	for where, text := range outputs { // any order: independent
		for _, secret := range secrets {
			if strings.Contains(text, secret) {
				t.Errorf("%s reveals %s", where, secret)
			}
		}
	}
}

func TestOAuthFranz(t *testing.T) {
	t.Parallel()
	checkTokenRenewal(t, func(n *node, p *idp.Provider) writer {
		c := client(t, n, franzLogin(p, "alice"), kgo.RecordRetries(1))
		var written atomic.Int64
		return writer{
			written: func() int64 {
				if c.ProduceSync(deadline(t, time.Minute), &kgo.Record{Topic: "t"}).FirstErr() == nil {
					written.Add(1)
				}
				return written.Load()
			},
			rejected: func() bool {
				return strings.Contains(fmt.Sprint(c.Ping(deadline(t, time.Minute))),
					"invalid_client")
			},
		}
	})
}

// stdinWriter runs a program that produces the lines of its standard input. The program counts as rejected once its
// output contains the text rejection.
func stdinWriter(t *testing.T, n *node, p *idp.Provider, cmd *exec.Cmd, rejection string) writer {
	t.Helper()
	run := &node{Node: new(testcluster.Node)}
	in, err := cmd.StdinPipe()
	if err == nil {
		err = run.Run(cmd)
	}
	if err != nil {
		t.Fatal(err)
	}
	fed := make(chan struct{})
	go func() {
		defer close(fed)
		for _, err := in.Write([]byte("a\n")); err == nil; _, err = in.Write([]byte("a\n")) {
			time.Sleep(100 * time.Millisecond)
		}
	}()
	t.Cleanup(func() {
		run.kill()
		if strings.Contains(run.Said(), idp.Secret("alice")) {
			t.Error("the client printed its secret")
		}
		if <-fed; t.Failed() {
			t.Logf("the client's output:\n%s", tail(run.Said(), 3000))
		}
	})
	admin := client(t, n, franzLogin(p, "admin"))
	return writer{func() int64 { return topicEnd(t, admin, "t") },
		func() bool { return strings.Contains(run.Said(), rejection) }}
}

func TestOAuthCommands(t *testing.T) {
	t.Parallel()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	checkTokenRenewal(t, func(n *node, p *idp.Provider) writer {
		return stdinWriter(t, n, p, exec.Command(path, "produce", "t", "--bootstrap", n.address, "--config",
			accountFile(t, p, "alice")),
			`issued no token to client "alice": HTTP status 401 "invalid_client"`)
	})
}

func TestOutsideOAuthJava(t *testing.T) {
	t.Parallel()
	classpath := java(t)
	checkTokenRenewal(t, func(n *node, p *idp.Provider) writer {
		cmd := complains(brokers.Java(classpath, "org.apache.kafka.tools.ConsoleProducer", "--bootstrap-server", n.address,
			"--topic", "t", "--command-config", accountFile(t, p, "alice"), "--timeout", "10",
			"--command-property", "sasl.login.refresh.min.period.seconds=0",
			"--command-property", "sasl.login.refresh.buffer.seconds=0",
			"--command-property", "sasl.login.refresh.window.factor=0.5"))
		cmd.Env = append(os.Environ(), "JAVA_TOOL_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+p.TokenURL())
		return stdinWriter(t, n, p, cmd, "the token expired")
	})
}

// Three nodes authenticate to each other with tokens, also on the controller listener. They start while the provider is
// unavailable, and stay connected while their tokens expire.
func TestOAuthBetweenNodes(t *testing.T) {
	t.Parallel()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	p, dir := startProvider(t, tokenLifetime), t.TempDir()
	set := oauthSettings(p)
	maps.Copy(set, map[string]string{"inter.broker.listener.name": "PLAINTEXT",
		"listener.security.protocol.map":       "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
		"sasl.mechanism.inter.broker.protocol": "OAUTHBEARER", "sasl.mechanism.controller.protocol": "OAUTHBEARER",
		"sasl.oauthbearer.token.endpoint.url": p.TokenURL(), "sasl.oauthbearer.client.credentials.client.id": "node",
		"sasl.oauthbearer.client.credentials.client.secret": idp.Secret("node")})
	p.Unavailable.Store(true)
	time.AfterFunc(time.Second, func() { p.Unavailable.Store(false) })
	cluster, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), set)
	defer cluster.End()
	if err != nil {
		t.Fatalf("%v\n%s", err, tail(cluster.Nodes[0].Said(), 3000))
	}
	c := client(t, &node{address: cluster.Nodes[0].Address}, franzLogin(p, "alice"))
	until(t, "a topic is created", func() bool {
		_, err := kadm.NewClient(c).CreateTopic(t.Context(), 1, 3, map[string]*string{"min.insync.replicas": new("3")}, "t")
		return err == nil
	})
	for expired := time.Now().Add(tokenLifetime + time.Second); time.Now().Before(expired); {
		if err := c.ProduceSync(deadline(t, time.Minute), &kgo.Record{Topic: "t"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(50 * time.Millisecond)
	}
	for _, m := range cluster.Nodes {
		if outputs := m.Said(); strings.Contains(outputs, idp.Secret("node")) ||
			strings.Contains(outputs, "token expired") {
			t.Errorf("the log of node %d has a secret or an expired token:\n%s", m.ID, tail(outputs, 3000))
		}
	}
}
