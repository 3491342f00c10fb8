package e2e

import (
	"crypto/hmac"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

const delegationKey = "a planted key of all nodes"

// startDelegationTokenCluster starts three nodes that issue delegation tokens. Each user's password is its name.
func startDelegationTokenCluster(t *testing.T) *brokers.Cluster {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cluster, err := brokers.StartCluster(path, dir, brokers.Loopback(3, dir), map[string]string{
		"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
		"inter.broker.listener.name":     "PLAINTEXT", "sasl.mechanism.inter.broker.protocol": "PLAIN",
		"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "super.users": "User:admin;User:ANONYMOUS",
		"sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" ` +
			`password="admin" user_admin="admin" user_alice="alice" user_bob="bob" user_eve="eve";`,
		"authorizer.class.name":       "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"delegation.token.secret.key": delegationKey, "delegation.token.expiry.check.interval.ms": "200"})
	t.Cleanup(cluster.End)
	if err != nil {
		t.Fatal(err)
	}
	return cluster
}

func TestDelegationTokens(t *testing.T) {
	t.Parallel()
	cluster, ctx := startDelegationTokenCluster(t), deadline(t, 2*time.Minute)
	at := &node{address: cluster.Nodes[0].Address}
	user := func(name string) *kadm.Client {
		return kadm.NewClient(client(t, at, kgo.SASL(plain.Auth{User: name, Pass: name}.AsMechanism())))
	}
	bearer := func(token kadm.DelegationToken, hmac []byte) *kgo.Client {
		auth := scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(hmac), IsToken: true}
		return client(t, at, kgo.SASL(auth.AsSha512Mechanism()), kgo.RequestRetries(3))
	}
	wants := func(what string, err, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Fatalf("%s: %v, want %v", what, err, want)
		}
	}
	admin, alice, bob, eve := user("admin"), user("alice"), user("bob"), user("eve")
	_, err := admin.CreateACLs(ctx, kadm.NewACLs().Allow("User:alice").AllowHosts().Topics("hers").
		ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpAll))
	wants("an ACL", err, nil)
	token, err := alice.CreateDelegationToken(ctx, kadm.CreateDelegationToken{Renewers: []kadm.Principal{{Name: "bob"}}})
	wants("her own token", err, nil)
	mac := hmac.New(sha512.New, []byte(delegationKey))
	if mac.Write([]byte(token.TokenID)); !hmac.Equal(token.HMAC, mac.Sum(nil)) {
		t.Fatal("the token's HMAC is not derived from delegation.token.secret.key")
	}
	_, err = eve.CreateDelegationToken(ctx, kadm.CreateDelegationToken{Owner: &kadm.Principal{Name: "alice"}})
	wants("another's token", err, kerr.DelegationTokenAuthorizationFailed)

	job := bearer(token, token.HMAC)
	until(t, "the token has its owner's permissions", func() bool {
		_, err := kadm.NewClient(job).CreateTopic(ctx, 1, 1, nil, "hers")
		return err == nil
	})
	_, err = kadm.NewClient(job).CreateTopic(ctx, 1, 1, nil, "theirs")
	wants("and no others", err, kerr.TopicAuthorizationFailed)
	_, err = kadm.NewClient(job).CreateDelegationToken(ctx, kadm.CreateDelegationToken{})
	wants("a token of a token", err, kerr.DelegationTokenRequestNotAllowed)
	wants("a wrong HMAC", bearer(token, []byte("wrong")).Ping(ctx), kerr.SaslAuthenticationFailed)
	for who, want := range map[*kadm.Client]int{admin: 1, alice: 1, bob: 1, eve: 0} { // any order: independent
		until(t, "only authorized users see the token", func() bool {
			seen, err := who.DescribeDelegationTokens(ctx)
			return err == nil && len(seen) == want
		})
	}
	_, err = eve.RenewDelegationToken(ctx, token.HMAC, time.Hour)
	wants("a stranger renews", err, kerr.DelegationTokenOwnerMismatch)
	if ends, err := bob.RenewDelegationToken(ctx, token.HMAC, time.Hour); err != nil || time.Until(ends) > time.Hour {
		t.Fatalf("renewed until %v: %v", ends, err)
	}
	_, err = bob.ExpireDelegationToken(ctx, token.HMAC, -time.Millisecond)
	wants("its end", err, nil)
	until(t, "the token's connections are closed",
		func() bool { return errors.Is(job.Ping(ctx), kerr.SaslAuthenticationFailed) })

	brief, err := admin.CreateDelegationToken(ctx, kadm.CreateDelegationToken{Owner: &kadm.Principal{Name: "alice"},
		MaxLifetime: 500 * time.Millisecond})
	wants("a token for another user", err, nil)
	until(t, "it is removed when it has expired", func() bool {
		_, err := alice.RenewDelegationToken(ctx, brief.HMAC, time.Hour)
		return errors.Is(err, kerr.DelegationTokenNotFound)
	})
	for _, m := range cluster.Nodes {
		n := &node{Node: m.Node, admin: m.Place.Admin}
		checkNoSecrets(t, n, base64.StdEncoding.EncodeToString(token.HMAC))
		if output := m.Said(); strings.Contains(output, delegationKey) ||
			strings.Contains(output, base64.StdEncoding.EncodeToString(token.HMAC)) {
			t.Errorf("node %d logged a secret:\n%s", m.ID, output)
		}
	}
}

// kafka-delegation-tokens creates a token, and Java's producer and odradek consume authenticate with it.
func TestOutsideDelegationTool(t *testing.T) {
	need.Long(t)
	t.Parallel()
	tokens, address := javaTool(t, "DelegationTokenCommand"), startDelegationTokenCluster(t).Nodes[0].Address
	file := func(mechanism, module, options string) string {
		path := filepath.Join(t.TempDir(), "client.properties")
		if err := os.WriteFile(path, fmt.Appendf(nil, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=%s\n"+
			"sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required %s;\n", mechanism, module, options),
			0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	out, err := tokens.command(t, "--bootstrap-server", address, "--create", "--max-life-time-period", "-1",
		"--command-config", file("PLAIN", "plain.Plain", `username="admin" password="admin"`)).CombinedOutput()
	match := regexp.MustCompile(`(?m)^(\S{22}) +(\S{86}==) +User:admin `).FindStringSubmatch(string(out))
	if err != nil || match == nil {
		t.Fatalf("%v\n%s", err, out)
	}
	bearer := file("SCRAM-SHA-256", "scram.Scram",
		fmt.Sprintf("username=%q password=%q tokenauth=true", match[1], match[2]))
	new(securedNode).run(t, "by a token\n", "", javaTool(t, "ConsoleProducer"), "--bootstrap-server", address,
		"--topic", "t",
		"--command-config", bearer)
	path, _ := binary()
	out, err = exec.Command(path, "consume", "t", "--bootstrap", address, "--config", bearer, "-n", "1").Output()
	if err != nil || string(out) != "by a token\n" {
		t.Errorf("odradek consume: %q, %v", out, err)
	}
}
