package reconfiguretest

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/security"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

const (
	externalKeystore = "listener.name.external.ssl.keystore.location"
	protocols        = "listener.security.protocol.map=ADMIN:PLAINTEXT,INTERNAL:SSL,EXTERNAL:SSL"
)

// broker is a single node with the listeners ADMIN (plain), INTERNAL (between brokers) and EXTERNAL.
type broker struct {
	t                              *testing.T
	ca                             *testcerts.Authority
	dir, admin, internal, external string
	spare                          string // a free address
	listeners                      string // the static property
	static                         []string
	log                            testcluster.Output
	node                           *testcluster.LocalNode
	client                         *clientlib.Client
}

func newBroker(t *testing.T, static ...string) *broker {
	free, err := freeport.Addresses(4)
	if err != nil {
		t.Fatal(err)
	}
	b := &broker{t: t, ca: testcerts.New(t), dir: t.TempDir(), admin: free[0], internal: free[1], external: free[2],
		spare: free[3]}
	b.listeners = fmt.Sprintf("listeners=ADMIN://%s,INTERNAL://%s,EXTERNAL://%s", free[0], free[1], free[2])
	b.static = append([]string{b.listeners, protocols, "inter.broker.listener.name=INTERNAL",
		"advertised.listeners=ADMIN://" + b.admin + ",INTERNAL://" + b.internal,
		"ssl.keystore.location=" + b.ca.Identity("node"), "ssl.truststore.location=" + b.ca.Path("ca.pem"),
		"config.providers=dir", "config.providers.dir.class=DirectoryConfigProvider",
		"config.providers.dir.param.allowed.paths=" + b.ca.Dir}, static...)
	if err := b.start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.stop)
	return b
}

// startAttempt lets a test see why a node did not start.
type startAttempt struct {
	*testing.T
	err error
}

func (a *startAttempt) Fatal(args ...any) { a.err = errors.New(fmt.Sprint(args...)) }

func (b *broker) start() (err error) {
	attempt := &startAttempt{T: b.t}
	nodes := testcluster.InProcess(attempt, testcluster.Config{Dir: b.dir, Settings: b.static},
		func(_ int, o *runtime.Options) { o.Log = slog.New(slog.NewTextHandler(&b.log, nil)) })
	if attempt.err != nil {
		return attempt.err
	}
	b.node = nodes.Node(1)
	b.client, err = clientlib.New(clientlib.Config{Bootstrap: b.admin})
	return err
}

func (b *broker) stop() {
	if b.node != nil {
		b.client.Close()
		if err := b.node.Stop(); err != nil {
			b.t.Error(err)
		}
		b.node = nil
	}
}

func (b *broker) restart(static ...string) {
	b.t.Helper()
	b.stop()
	b.static = append(b.static, static...)
	if err := b.start(); err != nil {
		b.t.Fatal(err)
	}
}

// changes parses key=value, key+=item and a bare key, which deletes it.
func changes(settings []string) (list []clientlib.ConfigChange) {
	for _, setting := range settings {
		key, value, set := strings.Cut(setting, "=")
		c := clientlib.ConfigChange{Name: strings.TrimSuffix(key, "+"), Value: value}
		if !set {
			c.Op = clientlib.ConfigDelete
		} else if c.Name != key {
			c.Op = clientlib.ConfigAppend
		}
		list = append(list, c)
	}
	return list
}

func (b *broker) try(validateOnly bool, settings ...string) error {
	return b.client.Admin().AlterConfigs(b.t.Context(), clientlib.BrokerResource(1), validateOnly, changes(settings)...)
}

// alter changes broker configs and returns when the change has taken effect.
func (b *broker) alter(settings ...string) {
	b.t.Helper()
	if err := b.try(false, settings...); err != nil {
		b.t.Fatal(err)
	}
	b.describe()
}

func (b *broker) describe() []clientlib.ConfigEntry {
	b.t.Helper()
	entries, err := b.client.Admin().Configs(b.t.Context(), clientlib.BrokerResource(1))
	if err != nil {
		b.t.Fatal(err)
	}
	return entries
}

// issue writes a keystore with a certificate like the node's. If change is not nil, it modifies the certificate first.
func issue(ca *testcerts.Authority, file string, change func(*x509.Certificate)) (path, serial string) {
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "node"}, DNSNames: []string{"localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	if change != nil {
		change(template)
	}
	key, leaf := ca.IssueLike(template)
	keyPEM, certificatePEM := ca.PEM(key, leaf)
	return ca.Write(file, append(keyPEM, certificatePEM...)), leaf.SerialNumber.String()
}

// serialAt returns the serial number of the certificate that a new connection gets.
func serialAt(t *testing.T, address string) string {
	t.Helper()
	conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
}

func listens(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// warning returns what cluster health reports about dynamic configuration.
func (b *broker) warning() string {
	b.t.Helper()
	report, err := (&health.Checker{Client: b.client, Patience: time.Minute}).Check(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	for _, t := range report.Troubles {
		if t.Key == "dynamic-config 1" && t.Urgency == health.Soon {
			return t.Text
		}
	}
	return ""
}

type listenerChange struct {
	settings []string
	rejected string // a part of the error; empty if the change is accepted
}

func storeChanges(b *broker) []listenerChange {
	const internal, external = "listener.name.internal.ssl.", "listener.name.external.ssl."
	keystore := func(ca *testcerts.Authority, file string, change func(*x509.Certificate)) string {
		path, _ := issue(ca, file, change)
		return "keystore.location=" + path
	}
	other := testcerts.New(b.t)
	renewed, foreign := keystore(b.ca, "renewed.pem", nil), keystore(other, "foreign.pem", nil)
	bothCAs := "truststore.location=" + b.ca.Write("both.pem", append(b.ca.CA(), other.CA()...))
	b.ca.Write("path", []byte("\ufeff"+b.ca.Path("renewed.pem")+"\r\n"))
	b.ca.Write("secret", []byte("hunter2"))
	one := func(setting, rejected string) listenerChange { return listenerChange{[]string{setting}, rejected} }
	return []listenerChange{
		one(external+renewed, ""), one(internal+renewed, ""), one(external+foreign, ""), one(internal+bothCAs, ""),
		one(external+keystore(b.ca, "wider.pem", func(c *x509.Certificate) {
			c.DNSNames = append(c.DNSNames, "kafka.example")
		}), ""),
		one(external+"keystore.location=${dir:"+b.ca.Dir+":path}", ""),
		one("listener.name.future.ssl.keystore.location=/missing", ""),
		one(external+"keystore.location=/missing", "no such file"),
		one(external+"keystore.location="+b.ca.Dir, "not a regular file"),
		one(external+"keystore.location="+b.ca.Path("secret"), "not valid PEM or PKCS #12"),
		one(external+"keystore.location=", "has no certificate"),
		one(external+"truststore.location=/missing", "no such file"),
		one(external+keystore(b.ca, "subject.pem", func(c *x509.Certificate) { c.Subject.CommonName = "x" }),
			"ssl.allow.dn.changes"),
		one(external+keystore(b.ca, "names.pem", func(c *x509.Certificate) { c.DNSNames = nil }), "DNS:localhost"),
		one(external+keystore(b.ca, "expired.pem", func(c *x509.Certificate) {
			c.NotAfter = time.Now().Add(-time.Minute)
		}), "expired"),
		one(internal+foreign, "the current truststore does not trust the new certificate"),
		{[]string{internal + foreign, internal + bothCAs}, "the current truststore does not trust the new certificate"},
		one(internal+"truststore.location="+other.Path("ca.pem"), "the new truststore does not trust"),
		one("ssl."+renewed, "only per-listener using the listener prefix"),
		one("listener.name.extrenal.ssl."+renewed, "did you mean"),
		one(external+"allow.dn.changes=true", "Cannot update these configs dynamically"),
		one(external+"keystore.location=${dir:"+b.ca.Dir+":secret}", "open ${dir:"),
		one(external+"keystore.location=${dir:"+other.Dir+":ca.pem}", "allowed.paths"),
		one(external+"keystore.password=${env:HOME}", "not enabled"),
		one("config.providers=env", "Cannot update these configs dynamically"),
	}
}

func listenerChanges(b *broker) []listenerChange {
	added := "listeners+=NEW://" + b.spare
	without := func(entry string) string { return strings.Replace(b.listeners, ","+entry, "", 1) }
	const jaas = `listener.name.new.plain.sasl.jaas.config=PlainLoginModule required user_alice="hunter2";`
	return []listenerChange{
		{[]string{added, protocols + ",NEW:PLAINTEXT"}, ""},
		{[]string{added, protocols + ",NEW:SSL", "listener.name.new.ssl.client.auth=required"}, ""},
		{[]string{added, protocols + ",NEW:SASL_SSL", "sasl.enabled.mechanisms=PLAIN", jaas}, ""},
		{[]string{without("EXTERNAL://" + b.external)}, ""},
		{[]string{without("EXTERNAL://"+b.external) + ",NEW://" + b.external, protocols + ",NEW:SSL"}, ""},
		{[]string{"listeners=ADMIN://127.0.0.1:0,INTERNAL://127.0.0.1:0,EXTERNAL://127.0.0.1:0"}, ""},
		{[]string{"max.connections.per.ip.overrides=localhost:5,10.0.0.7:200"}, ""},
		{[]string{added}, "NEW is not in listener.security.protocol.map"},
		{[]string{"listeners+=NEW://" + b.admin, protocols + ",NEW:SSL"}, "address already in use"},
		{[]string{added + ",MORE://" + b.spare, protocols + ",NEW:SSL,MORE:SSL"}, "twice"},
		{[]string{added, protocols + ",NEW:SSL", "listener.name.new.ssl.keystore.location=/missing"}, "no such file"},
		{[]string{added, protocols + ",NEW:SASL_SSL", "listener.name.new.sasl.enabled.mechanisms=PLAIN"}, "no users"},
		{[]string{added, protocols + ",NEW:SSL", "listener.name.new.ssl.cipher.suites=${dir:" + b.ca.Dir + ":secret}"},
			"only passwords and keystore or truststore properties"},
		{[]string{"listeners=nonsense"}, "expected NAME://HOST:PORT"},
		{[]string{without("INTERNAL://" + b.internal)}, "INTERNAL is advertised"},
		{[]string{strings.Replace(b.listeners, b.admin, b.spare, 1)}, "address of listener ADMIN cannot change"},
		{[]string{strings.Replace(b.listeners, b.external, b.spare, 1)}, "address of listener EXTERNAL cannot change"},
		{[]string{strings.Replace(protocols, "ADMIN:PLAINTEXT", "ADMIN:SSL", 1)}, "Security protocol cannot be"},
		{[]string{strings.Replace(protocols, "EXTERNAL:SSL", "EXTERNAL:PLAINTEXT", 1)}, "Security protocol cannot be"},
		{[]string{"listener.name.external.ssl.client.auth=required"}, "for existing listener EXTERNAL"},
		{[]string{"ssl.client.auth=required"}, "for existing listener INTERNAL"},
		{[]string{"advertised.listeners=ADMIN://" + b.admin}, "Cannot update these configs dynamically"},
		{[]string{"max.connections.per.ip.overrides=nonsense"}, "expected HOST:NUMBER"},
	}
}

func TestAcceptedAndRejectedListenerChanges(t *testing.T) {
	b := newBroker(t)
	configs, serial := fmt.Sprint(values(b.describe())), serialAt(t, b.external)
	for _, c := range append(storeChanges(b), listenerChanges(b)...) {
		err := b.try(c.rejected == "", c.settings...)
		switch {
		case c.rejected == "" && err != nil:
			t.Errorf("%v: %v", c.settings, err)
		case c.rejected == "":
		case clientlib.Code(err) != errcode.InvalidRequest || !strings.Contains(err.Error(), c.rejected):
			t.Errorf("%v: got %v, want INVALID_REQUEST with %q", c.settings, err, c.rejected)
		case strings.Contains(err.Error(), "hunter2"):
			t.Errorf("%v: the error reveals a secret: %v", c.settings, err)
		}
		if fmt.Sprint(values(b.describe())) != configs || serialAt(t, b.external) != serial || listens(b.spare) {
			t.Fatalf("%v changed the broker, although it was rejected or only validated", c.settings)
		}
	}
	err := b.client.Admin().AlterConfigs(t.Context(), clientlib.EveryBroker(), false, changes([]string{b.listeners})...)
	if err == nil || !strings.Contains(err.Error(), "broker id must be specified") {
		t.Errorf("listeners as a cluster default: %v", err)
	}
}

func values(entries []clientlib.ConfigEntry) map[string]string {
	out := map[string]string{}
	for _, e := range entries {
		if out[e.Name] = "null"; e.Value != nil {
			out[e.Name] = *e.Value
		}
	}
	return out
}

func TestKeystoreReplacement(t *testing.T) {
	b := newBroker(t, "listener.name.external.ssl.allow.dn.changes=true")
	original := serialAt(t, b.external)
	path, serial := issue(b.ca, "next.pem", func(c *x509.Certificate) { c.Subject.CommonName = "renamed" })
	b.alter(externalKeystore + "=" + path)
	if serialAt(t, b.external) != serial || serialAt(t, b.internal) != original {
		t.Fatal("the new keystore must apply to EXTERNAL, and only there")
	}
	_, serial = issue(b.ca, "next.pem", nil)
	if b.alter(externalKeystore + "=" + path); serialAt(t, b.external) != serial {
		t.Error("setting the same path did not reload the keystore")
	}
	_, serial = issue(b.ca, "next.pem", nil)
	if b.node.RenewCertificates(); serialAt(t, b.external) != serial {
		t.Error("the periodic reload does not follow the new path")
	}
	if b.restart(externalKeystore + "=/missing"); serialAt(t, b.external) != serial || b.warning() != "" {
		t.Error("the stored keystore did not replace the unusable static one at startup")
	}
	if err := b.try(false, externalKeystore); err == nil {
		t.Error("the stored keystore was deleted, although the static one is unusable")
	}
	b.stop()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := b.start(); err == nil || !strings.Contains(err.Error(), path) || listens(b.admin) {
		t.Fatalf("the node must not start without a usable keystore: %v", err)
	}
	b.restart(externalKeystore + "=" + b.ca.Path("node.pem"))
	if warning := b.warning(); serialAt(t, b.external) != original || !strings.Contains(warning, path) {
		t.Errorf("want the static keystore and a warning, got the warning %q", warning)
	}
	if b.alter(externalKeystore); b.warning() != "" {
		t.Errorf("the warning outlasts its cause: %s", b.warning())
	}
}

func TestAddedListener(t *testing.T) {
	b := newBroker(t)
	const jaas = "listener.name.new.plain.sasl.jaas.config"
	_, port, _ := net.SplitHostPort(b.spare)
	b.alter("listeners+=NEW://localhost:"+port, protocols+",NEW:SASL_SSL",
		"listener.name.new.sasl.enabled.mechanisms=PLAIN", jaas+`=PlainLoginModule required user_alice="hunter2";`)
	roots := x509.NewCertPool()
	roots.AddCert(b.ca.Leaf)
	ask := func(password security.Secret) (clientlib.Cluster, error) {
		c, err := clientlib.New(clientlib.Config{Bootstrap: b.spare, TLS: &tls.Config{RootCAs: roots},
			Login: &security.Credentials{Mechanism: security.Plain, User: "alice", Password: password}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return c.Admin().Cluster(t.Context())
	}
	for range 2 {
		if cluster, err := ask("hunter2"); err != nil || cluster.Brokers[0].Address != "localhost:"+port {
			t.Fatalf("through the new listener: %+v, %v", cluster, err)
		}
		if _, err := ask("wrong"); err == nil {
			t.Error("the new listener accepts a wrong password")
		}
		b.restart()
	}
	entries := b.describe()
	i := slices.IndexFunc(entries, func(e clientlib.ConfigEntry) bool { return e.Name == jaas })
	if i < 0 || !entries[i].Sensitive || strings.Contains(fmt.Sprint(values(entries))+b.log.String(), "hunter2") {
		t.Error("the password must be listed as sensitive, and appear in neither the response nor the log")
	}
	open, err := tls.Dial("tcp", b.spare, &tls.Config{RootCAs: roots})
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	b.alter("listeners")
	_ = open.SetDeadline(time.Now().Add(5 * time.Second)) // below the time limit for authentication
	if _, err := open.Read(make([]byte, 1)); os.IsTimeout(err) || listens(b.spare) {
		t.Errorf("the removed listener or its connection is still open: %v", err)
	}
}

// If the port of a dynamically added listener is in use at startup, only that listener fails. It opens when the port
// becomes free.
func TestStoredListenerThatCannotBind(t *testing.T) {
	b := newBroker(t)
	path, serial := issue(b.ca, "next.pem", nil)
	b.alter("listeners+=NEW://"+b.spare, protocols+",NEW:PLAINTEXT", externalKeystore+"="+path)
	b.stop()
	taken, err := net.Listen("tcp", b.spare)
	if err != nil {
		t.Fatal(err)
	}
	b.restart()
	if warning := b.warning(); !strings.Contains(warning, b.spare) || serialAt(t, b.external) != serial {
		t.Errorf("want a warning about NEW and the stored keystore on EXTERNAL, got the warning %q", warning)
	}
	taken.Close()
	b.node.RenewCertificates()
	if b.describe(); !listens(b.spare) || b.warning() != "" {
		t.Errorf("the retry did not open the listener: %s", b.warning())
	}
}

// If the metadata is restored on another machine, its stored listeners have addresses that differ from those in the
// configuration file.
func TestStoredListenersOfAnotherMachine(t *testing.T) {
	b := newBroker(t)
	b.alter(b.listeners)
	old := b.admin
	b.admin = b.spare
	b.restart(strings.Replace(b.listeners, old, b.admin, 1),
		"advertised.listeners=ADMIN://"+b.admin+",INTERNAL://"+b.internal)
	if warning := b.warning(); !strings.Contains(warning, "ADMIN") || listens(old) {
		t.Errorf("want the static listeners and a warning, got the warning %q", warning)
	}
	if b.alter("listeners"); b.warning() != "" {
		t.Errorf("the warning outlasts its cause: %s", b.warning())
	}
}

func TestLegacyAlterConfigsIsValidated(t *testing.T) {
	b := newBroker(t)
	b.alter("listeners+=NEW://"+b.spare, protocols+",NEW:PLAINTEXT")
	replace := func(key, value string) int16 {
		req := kmsg.NewPtrAlterConfigsRequest()
		req.Resources = []kmsg.AlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker,
			ResourceName: "1", Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: key, Value: &value}}}}
		resp, err := b.client.Do(t.Context(), clientlib.Operation{Request: req, Target: proto.Broker(1)})
		if err != nil {
			t.Fatal(err)
		}
		b.describe()
		return resp.(*kmsg.AlterConfigsResponse).Resources[0].ErrorCode
	}
	if code := replace(externalKeystore, "/missing"); code == 0 || !listens(b.spare) {
		t.Errorf("an unreadable keystore: error code %d", code)
	}
	if code := replace("log.retention.ms", "1000"); code != 0 || listens(b.spare) {
		t.Errorf("a request without listeners must remove the added one: error code %d", code)
	}
}

func TestPerIPOverridesApplyAtOnce(t *testing.T) {
	b := newBroker(t)
	admitted := func() bool {
		conn, err := tls.Dial("tcp", b.external, &tls.Config{InsecureSkipVerify: true})
		if err == nil {
			conn.Close()
		}
		return err == nil
	}
	if b.alter("max.connections.per.ip.overrides=127.0.0.1:0"); admitted() {
		t.Error("a blocked address can connect")
	}
	if b.alter("max.connections.per.ip.overrides"); !admitted() {
		t.Error("the address is still blocked")
	}
}

// Changes from several clients race with handshakes and periodic reloads.
func TestConcurrentListenerChanges(t *testing.T) {
	b := newBroker(t)
	b.alter(protocols + ",NEW:SSL")
	first, _ := issue(b.ca, "first.pem", nil)
	last, serial := issue(b.ca, "last.pem", nil)
	var changing sync.WaitGroup
	for _, steps := range [][]string{{externalKeystore + "=" + first, externalKeystore + "=" + last},
		{b.listeners + ",NEW://" + b.spare, "listeners"}} {
		changing.Go(func() {
			for _, setting := range slices.Repeat(steps, 10) {
				if err := b.try(false, setting); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for range 30 {
		serialAt(t, b.external)
		listens(b.spare)
		b.node.RenewCertificates()
	}
	changing.Wait()
	if b.describe(); serialAt(t, b.external) != serial || listens(b.spare) || b.warning() != "" {
		t.Errorf("the broker does not end with the last changes: %s", b.warning())
	}
}
