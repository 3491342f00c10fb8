package httpproxy

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/core/security"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcerts"
)

const plainUsers = ".plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "

// withUsers starts a node whose own listener has PLAIN, and whose listener APPS has the given mechanisms.
func withUsers(t *testing.T, mechanisms string, settings ...string) fixture {
	return start(t, append([]string{"listeners=NODES://127.0.0.1:0,APPS://127.0.0.1:0",
		"inter.broker.listener.name=NODES", "listener.security.protocol.map=NODES:SASL_PLAINTEXT,APPS:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN", "listener.name.apps.sasl.enabled.mechanisms=" + mechanisms,
		"sasl.mechanism.inter.broker.protocol=PLAIN",
		"listener.name.nodes" + plainUsers + `username="node" password="n" user_node="n";`,
		"listener.name.apps" + plainUsers + `user_busy="p" user_other="p";`}, settings...)...)
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting until ", what)
		}
	}
}

func TestNoUserTakesAllSlots(t *testing.T) {
	f := withUsers(t, "PLAIN")
	f.create("t", 1)
	large := `{"records":[{"value":"` + strings.Repeat("x", smallBodyBytes) + `"}]}`
	use := func(user, kind string) { // needs a slot of each kind
		f.as(user, "p").expect("/topics/"+user+kind, "avro", privateRecord, 200)
		f.as(user, "p").expect("/topics/t", "json", large, 200)
		f.as(user, "p").expect(from("t", "0"), "json", "", 200, "xxx")
	}
	for kind, slots := range f.proxy.metrics.slots { // any order: independent
		held := 0
		for ; slots.TryAcquire("busy"); held++ {
		}
		var waiter sync.WaitGroup
		waiter.Go(func() { use("busy", kind) })
		eventually(t, "the user waits for a slot: "+kind, func() bool { _, n := slots.Usage(); return n == 1 })
		use("other", kind)
		for range held {
			slots.Release("busy")
		}
		waiter.Wait()
	}
}

func TestTheUserWithTheMostIdleSessionsLosesOne(t *testing.T) {
	var idle []*session
	for _, principal := range []string{"other", "busy", "other", "busy", "busy"} {
		idle = append(idle, &session{principal: principal})
	}
	if i := oldestOfTopPrincipal(idle); i != 1 {
		t.Errorf("session %d is closed", i)
	}
}

// Every kind of credential exists in each case. The HTTP API must accept only those of the enabled mechanism.
func TestOnlyEnabledMechanismsAuthenticate(t *testing.T) {
	token, keys := signedToken(t, "token")
	all := []string{security.Plain, security.ScramSHA256, security.ScramSHA512, security.OAuthBearer}
	for _, enabled := range all {
		f := withUsers(t, enabled, "sasl.oauthbearer.jwks.endpoint.url=file:"+testcerts.New(t).Write("keys.json", keys),
			"sasl.oauthbearer.expected.issuer=test", "sasl.oauthbearer.expected.audience=kafka")
		for _, mechanism := range all {
			user, secret := "other", "p"
			switch mechanism {
			case security.OAuthBearer:
				user, secret = "", token
			case security.ScramSHA256, security.ScramSHA512:
				user = mechanism
				must(t, f.kafka.Admin().SetPassword(t.Context(), user, security.Secret(secret), mechanism))
			}
			status := map[bool]int{true: 200, false: 401}[mechanism == enabled]
			f.as(user, secret).expect(fmt.Sprintf("/topics?enabled=%s&using=%s", enabled, mechanism), "*/*", "", status)
			if err := f.node.Visit(user, security.Secret(secret), "127.0.0.1"); (err == nil) != (status == 200) {
				t.Errorf("with %s enabled, the admin listener's result for %s is %v", enabled, mechanism, err)
			}
		}
	}
}

func TestAListenerThatIsAddedLaterRequiresAuthentication(t *testing.T) {
	f := start(t, "listeners=PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=SCRAM-SHA-256")
	f.expect("/topics", "*/*", "", 200)
	must(t, f.kafka.Admin().SetPassword(t.Context(), "scram", "s", security.ScramSHA256))
	port, err := freeport.Addresses(1)
	must(t, err)
	must(t, f.kafka.Admin().AlterConfigs(t.Context(), clientlib.BrokerResource(1), false,
		clientlib.ConfigChange{Name: "listeners", Value: "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://" + port[0]}))
	eventually(t, "the listener is open", func() bool { sasl, _ := f.node.Authenticates(); return sasl })
	f.expect("/topics", "*/*", "", 401)
	f.as("scram", "s").expect("/topics", "*/*", "", 200)
}
