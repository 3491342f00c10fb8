package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"odradek/internal/testkit/testcerts"
)

// Commands connect over TLS with Kafka's client.properties, with librdkafka's property names, and with client
// certificates.
func TestCommandsOverTLS(t *testing.T) {
	a := testcerts.New(t)
	at := startNodeWith(t, "listeners=SSL://127.0.0.1:0", "ssl.keystore.location="+a.Identity("node"), "ssl.truststore.location="+a.Path("ca.pem"), "ssl.client.auth=required")
	own := a.Identity("alice")
	file := a.Write("client.properties", []byte("bootstrap.servers="+at+"\nsecurity.protocol=SSL\nssl.truststore.location="+a.Path("ca.pem")+"\nssl.keystore.location="+own+"\nssl.keystore.type=PEM\n"))
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"topic create greetings --config FILE", 0, ""},
		{"topic list --config FILE", 0, "greetings"},
		{"topic list --bootstrap AT -X security.protocol=ssl -X ssl.ca.location=CA -X ssl.certificate.location=OWN -X ssl.key.location=OWN", 0, "greetings"},
		{"topic list --config FILE -X ssl.truststore.location=OWN", exitUnreachable, "certificate"},
		{"topic list --bootstrap AT -X ssl.ca.location=CA", exitUsage, "security.protocol=SSL"},
		{"topic list --bootstrap AT -X security.protocol=SSL -X ssl.truststore.location=/nowhere", exitUsage, "no such file"},
	} {
		var out bytes.Buffer
		typed := strings.NewReplacer("AT", at, "FILE", file, "CA", a.Path("ca.pem"), "OWN", own).Replace(c.line)
		if code := command(t.Context(), strings.Fields(typed+" --timeout 3s"), os.Stdin, &out, &out); code != c.code ||
			!strings.Contains(out.String(), c.want) {
			t.Errorf("%s: exit code %d\n%s", c.line, code, out.String())
		}
	}
}

// TestCommandsAuthenticate checks SASL with a properties file, with flags and with a password file, and the commands
// that manage other users' passwords.
func TestCommandsAuthenticate(t *testing.T) {
	a := testcerts.New(t)
	at := startNodeWith(t, "listeners=SASL_SSL://127.0.0.1:0", "ssl.keystore.location="+a.Identity("node"), "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		"sasl.mechanism.inter.broker.protocol=PLAIN", `sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="se cret" user_admin="se cret";`)
	common := "security.protocol=SASL_SSL\nssl.truststore.location=" + a.Path("ca.pem") + "\n"
	admin := a.Write("admin.properties", []byte(common+"sasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" \\\n  password=\"se cret\";\n"))
	a.Write("password", []byte("alice's\n"))
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"user add alice --new-password-file DIR/password --config " + admin, 0, ""},
		{"user list --config " + admin, 0, "alice\tSCRAM-SHA-256\t8192\nalice\tSCRAM-SHA-512\t8192\n"},
		{"topic create t --config " + a.Write("alice.properties", []byte(common+"sasl.mechanism=SCRAM-SHA-256\nsasl.username=alice\n")) + " --password-file DIR/password", 0, "t\t1"},
		{"topic list -X security.protocol=sasl_ssl -X ssl.ca.location=DIR/ca.pem -X sasl.mechanisms=SCRAM-SHA-512 -X sasl.username=alice -X sasl.password=alice's", 0, "t\t1"},
		{"topic list -X security.protocol=sasl_ssl -X ssl.ca.location=DIR/ca.pem -X sasl.mechanisms=SCRAM-SHA-512 -X " +
			"sasl.username=alice -X sasl.password=bob's", exitAuth,
			"incorrect user name or password (SCRAM-SHA-512 at "},
		{"consume t -X security.protocol=sasl_ssl -X ssl.ca.location=DIR/ca.pem -X sasl.mechanisms=PLAIN -X " +
			"sasl.username=alice -X sasl.password=bob's", exitAuth, "incorrect user name or password (127.0.0.1:"},
		{"topic list -X security.protocol=sasl_ssl -X sasl.mechanism=NTLM -X sasl.username=alice", exitUsage,
			"use one of PLAIN"},
		{"user delete alice --config " + admin, 0, ""},
		{"user delete alice --config " + admin, exitNotFound, "does not exist"},
	} {
		var out bytes.Buffer
		typed := strings.ReplaceAll(c.line, "DIR", a.Dir)
		code := command(t.Context(), append(strings.Fields(typed), "--bootstrap", at, "--timeout", "20s"), os.Stdin, &out, &out)
		if code != c.code || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), "bob's") {
			t.Errorf("%s: exit code %d\n%s", typed, code, out.String())
		}
	}
}

// TestACLsIsolateUsers checks what each user may do, what listings show them, and which errors they get.
func TestACLsIsolateUsers(t *testing.T) {
	at := startNodeWith(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:admin",
		`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a" user_admin="a" user_alice="a" user_bob="a";`)
	for _, c := range []struct {
		user, line, in string
		code           int
		want, wantNot  string
	}{
		{"admin", "topic create orders secret", "", 0, "", ""},
		{"alice", "topic list", "", 0, "", "orders"},
		{"alice", "produce orders", "x\n", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"alice", "acl add --allow alice --producer --topic orders", "", exitAuth, "CLUSTER_AUTHORIZATION_FAILED", ""},
		{"admin", "acl add --allow alice --producer --topic orders", "", 0, "User:alice\tALLOW\tWRITE\tTOPIC\torders\tLITERAL\t*", ""},
		{"admin", "acl add --allow bob --consumer --topic ord --group b --resource-pattern-type prefixed", "", 0, "User:bob\tALLOW\tREAD\tGROUP\tb\tPREFIXED\t*", ""},
		{"alice", "produce orders", "one\n", 0, "1 record sent", ""},
		{"alice", "topic list", "", 0, "orders", "secret"},
		{"alice", "topic describe secret", "", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"alice", "consume orders", "", exitAuth, "TOPIC_AUTHORIZATION_FAILED", "one"},
		{"bob", "consume orders", "", 0, "one", ""},
		{"bob", "consume orders --group billing -n 1", "", 0, "one", ""},
		{"bob", "consume orders --group others -n 1", "", exitAuth, "GROUP_AUTHORIZATION_FAILED", "one"},
		{"alice", "group list", "", 0, "", "billing"},
		{"bob", "group list", "", 0, "billing", ""},
		{"alice", "topic delete orders", "", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"alice", "config describe --topic orders", "", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"admin", "acl add --deny alice --operation all --topic *", "", 0, "DENY", ""},
		{"alice", "produce orders", "two\n", exitAuth, "TOPIC_AUTHORIZATION_FAILED", ""},
		{"admin", "acl explain alice write topic:orders", "", 0, "denied\tDENY LITERAL *", ""},
		{"admin", "acl explain admin write topic:orders", "", 0, "allowed\tsuper.users", ""},
		{"admin", "acl delete --user alice --topic *", "", 0, "DENY", ""},
		{"admin", "acl list --user alice", "", 0, "WRITE", "DENY"},
		{"admin", "acl delete", "", exitUsage, "would delete all", ""},
	} {
		var out bytes.Buffer
		typed := append(strings.Fields(c.line), "--bootstrap", at, "--timeout", "20s",
			"-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=PLAIN",
			"-X", "sasl.username="+c.user, "-X", "sasl.password=a")
		code := command(t.Context(), typed, strings.NewReader(c.in), &out, &out)
		if code != c.code || !strings.Contains(out.String(), c.want) ||
			c.wantNot != "" && strings.Contains(out.String(), c.wantNot) {
			t.Errorf("%s: %s: exit code %d, want %d\n%s", c.user, c.line, code, c.code, out.String())
		}
	}
}
