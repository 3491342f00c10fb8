package security

import (
	"strings"
	"testing"

	"odradek/core/config"
)

const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required "

// read parses KEY=VALUE lines as a node does, and returns the error and the warnings.
func read(lines ...string) (notes string, listeners []*Listener, err error) {
	var entries []config.Entry
	for _, line := range lines {
		key, value, _ := strings.Cut(line, "=")
		entries = append(entries, config.Entry{Key: key, Value: value})
	}
	n, err := config.ParseNode(entries)
	if err == nil {
		listeners, err = Read(n, entries)
	}
	if err != nil {
		return "", nil, err
	}
	for _, note := range Notes(n, entries, listeners) {
		notes += note.Key + ": " + note.Why + "\n"
	}
	return notes, listeners, nil
}

// A setting that leaves a listener less secure than expected causes an error or a warning. Correct settings cause
// neither.
func TestIneffectiveSecuritySettingsAreReported(t *testing.T) {
	sasl := []string{"listeners=LOGIN://127.0.0.1:1,MY_OWN://127.0.0.1:2,CLIENTS://127.0.0.1:3",
		"listener.security.protocol.map=LOGIN:SASL_PLAINTEXT,MY_OWN:SASL_PLAINTEXT,CLIENTS:SASL_PLAINTEXT,AWAY:SSL",
		"sasl.enabled.mechanisms=PLAIN,scram-sha-512", "sasl.jaas.config=" + plainModule + `user_a="x";`}
	plain := []string{"listeners=PLAINTEXT://127.0.0.1:1"}
	standard := "authorizer.class.name=" + config.StandardAuthorizer
	for _, c := range []struct {
		base        []string
		line        string
		wantErr     string // a substring of the expected error
		wantWarning string // a substring of the expected warning, or "" for none
	}{
		{sasl, "listener.name.login.connections.max.reauth.ms=60000", "", ""},
		{sasl, "listener.name.login.plain.connections.max.reauth.ms=60000", "", ""},
		{sasl, "scram-sha-512.connections.max.reauth.ms=60000", "", ""},
		{sasl, "listener.name.LOGIN.connections.max.reauth.ms=60000", "listener.name.login.connections.max.reauth.ms",
			""},
		{sasl, "listener.name.login.connections.max.reauth.ms=1h", "number of milliseconds", ""},
		{sasl, "listener.name.login.sasl.server.max.receive.size=1k", "number of bytes", ""},
		{sasl, "listener.name.cleints.sasl.enabled.mechanisms=PLAIN", "listener.name.clients.sasl.enabled.mechanisms",
			""},
		{sasl, "listener.name.my.own.sasl.enabled.mechanisms=PLAIN",
			"KAFKA_LISTENER_NAME_MY__OWN_SASL_ENABLED_MECHANISMS", ""},
		{sasl, "listener.name.login.scram.sha.512.sasl.jaas.config=x",
			"KAFKA_LISTENER_NAME_LOGIN_SCRAM___SHA___512_SASL_JAAS_CONFIG", ""},
		{sasl, "listener.name.login.plian.sasl.jaas.config=x", "listener.name.login.plain.sasl.jaas.config", ""},
		{sasl, "listener.name.login.sasl.enabled.mechanism=PLAIN", "listener.name.login.sasl.enabled.mechanisms", ""},
		{sasl, "listener.name.login.plain.ssl.client.auth=required", "listener.name.login.ssl.client.auth", ""},
		{sasl, "listener.name.away.ssl.client.auth=required", "",
			"listener.name.away.ssl.client.auth: the property name refers to a listener that this node does not have"},
		{sasl, "listener.name.internal.ssl.client.auth=required", "",
			"the property name refers to a listener that this node does not have"},
		{sasl, "sasl.jaas.config=" + plainModule + `user_a="" user_b="x";`, "", "user_a has an empty password"},
		{sasl, "sasl.jaas.config=" + plainModule + `user-a="x" user_b="x";`, "", "user-a is not a known option"},
		{sasl, "sasl.jaas.config=" + plainModule + `user_a="${env:PASSWORD}";`, "",
			"variables in the value are not expanded"},
		{sasl, "ssl.client.auth=required", "", "client certificates are not checked"},
		{sasl, "sasl.jaas.config=" + plainModule + "user_a=\u201cx\u201d;", "quotation marks", ""},
		{sasl, "sasl.jaas.config=" + plainModule + `user_a="x"; ` + plainModule + `user_b="y";`, "twice", ""},
		{sasl, "sasl.jaas.config=" + plainModule + `user_a="x" user_a="y";`, "", "the last definition applies"},
		{sasl, "sasl.jaas.config=" + plainModule + `username="a" password="x";`, "", "has no user_NAME"},
		{sasl, "sasl.enabled.mechanisms=SCRAM-SHA-256", "",
			"defines cannot authenticate: sasl.enabled.mechanisms does not include PLAIN"},
		{sasl, "listener.name.login.sasl.enabled.mechanisms=SCRAM-SHA-256", "", ""},
		{append(sasl, "listener.name.login.plain.sasl.jaas.config="+plainModule+`user_b="x";`),
			"listener.name.login.sasl.enabled.mechanisms=SCRAM-SHA-256", "",
			"user_b cannot authenticate: sasl.enabled.mechanisms of listener LOGIN does not include PLAIN"},
		{sasl, "sasl.jaas.config='" + plainModule + `user_a="x";'`, "", ""}, // quoted as in an environment file
		{sasl, "connections.max.reauth.ms=3600", "", "every 3600 milliseconds"},
		{plain, "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
			"both SASL_PLAINTEXT and PLAINTEXT", ""},
		{plain, "listeners=SSL://127.0.0.1:1", "ssl.keystore.location", ""},
		{append(plain, "listeners=SSL://127.0.0.1:1"), "listener.security.protocol.map=SSL:PLAINTEXT", "",
			"listener SSL speaks PLAINTEXT"},
		// Results from a line that ends in a backslash.
		{plain, "super.users=User:a;authorizer.class.name=x", "semicolons", ""},
		{append(plain, "ssl.keystore.location=/x", "listeners=SSL://127.0.0.1:1"), "ssl.truststore.location=/x", "",
			"set ssl.client.auth=required"},
		{append(plain, "ssl.keystore.location=/x", "listeners=SSL://127.0.0.1:1"),
			"ssl.principal.mapping.rules=RULE:a/b/", "", "clients send no certificate"},
		{append(plain, "ssl.keystore.location=/x", "listeners=SSL://127.0.0.1:1"),
			"ssl.cipher.suites=TLS_AES_256_GCM_SHA384", "", "all TLS 1.3 cipher suites are enabled"},
		{append(plain, "ssl.keystore.location=/x", "listeners=SSL://127.0.0.1:1", "ssl.enabled.protocols=TLSv1.3"),
			"ssl.cipher.suites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "remove one of the two keys", ""},
		{plain, standard, "", "no super user is defined"},
		{plain, "authorizer.class.name=", "", "every client has full access"},
		{append(sasl, standard), "super.users=User:admin", "", ""}, // admin may be a SCRAM user
		{append(sasl, standard, "sasl.enabled.mechanisms=PLAIN"), "super.users=User:admin", "",
			"no sasl.jaas.config defines user_admin"},
		{append(sasl, standard), `super.users="User:a"`, "semicolons", ""},
		{plain, "sasl.enabled.mechanisms=PLAIN", "", "clients are not authenticated"},
		{plain, "ssl.keystore.location=/x", "", "not encrypted"},
		{plain, "ssl.client.auth=none", "", ""},
		{plain, "super.users=User:a", "", "authorizer.class.name"},
		{append(plain, standard), "super.users=user: a ;User:CN=b, O=c", "", ""},
		{append(plain, standard), "super.users=User:a,User:b", "semicolons", ""},
		{append(plain, standard), "super.users=User:*", "do not use the wildcard", ""},
		{append(plain, standard), "super.users=Group:a", "", "Group:a matches no client"},
	} {
		notes, _, err := read(append(c.base[:len(c.base):len(c.base)], c.line)...)
		switch {
		case c.wantErr == "" && err != nil ||
			c.wantErr != "" && (err == nil || !strings.Contains(err.Error(), c.wantErr)):
			t.Errorf("%s: %v, want %q", c.line, err, c.wantErr)
		case c.wantWarning == "" && notes != "" || !strings.Contains(notes, c.wantWarning):
			t.Errorf("%s: logged %q, want %q", c.line, notes, c.wantWarning)
		}
	}
}

// The session lifetime can be set for one mechanism of one listener.
func TestSessionsByMechanism(t *testing.T) {
	_, listeners, err := read("listeners=A://127.0.0.1:1", "listener.security.protocol.map=A:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		"sasl.jaas.config="+plainModule+`user_a="x";`, "connections.max.reauth.ms=1",
		"listener.name.a.connections.max.reauth.ms=2", "listener.name.a.plain.connections.max.reauth.ms=3",
		"scram-sha-256.connections.max.reauth.ms=4")
	if err != nil {
		t.Fatal(err)
	}
	for mechanism, want := range map[string]int64{Plain: 3, ScramSHA256: 4,
		ScramSHA512: 2} { // any order: independent cases
		if got := listeners[0].Logins.SessionMs(mechanism); got != want {
			t.Errorf("%s: %d, want %d", mechanism, got, want)
		}
	}
}

// A node needs a nonempty user name and password to authenticate to other nodes.
func TestInterNodeCredentialsAreValidated(t *testing.T) {
	for login, want := range map[string]string{ // any order: independent cases
		`username="node" password="x" user_node="x"`: "",
		`username="node" password="" user_node=""`:   "this node's username",
		`username="" password="x" user_node="x"`:     "this node's username",
		`username="node" password="x" user_node="y"`: "nodes with the same configuration will reject it",
	} {
		notes, _, err := read("listeners=A://127.0.0.1:1,C://127.0.0.1:2", "controller.listener.names=C",
			"controller.quorum.voters=1@127.0.0.1:2,2@127.0.0.1:3",
			"listener.security.protocol.map=A:SASL_PLAINTEXT,C:SASL_PLAINTEXT",
			"sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol=plain",
			"sasl.mechanism.controller.protocol=PLAIN",
			"sasl.jaas.config="+plainModule+login+";")
		if err != nil {
			notes = err.Error()
		}
		if want == "" && notes != "" || !strings.Contains(notes, want) {
			t.Errorf("%s: %q, want %q", login, notes, want)
		}
	}
}
