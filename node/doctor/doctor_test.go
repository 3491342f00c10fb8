package doctor

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/config"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcerts"
)

func target(t *testing.T, set ...string) *Target {
	t.Helper()
	var entries []config.Entry
	for _, s := range set {
		key, value, _ := strings.Cut(s, "=")
		entries = append(entries, config.Entry{Key: key, Value: value})
	}
	cfg, err := config.ParseNode(entries)
	if err != nil {
		t.Fatal(err)
	}
	return &Target{Config: cfg, Entries: entries}
}

// TestRun checks that each problem is found and comes with a fix, and that the log directory is left unchanged.
func TestRun(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dir := t.TempDir()
	find := func(list []Finding, check, text string) *Finding {
		i := slices.IndexFunc(list, func(f Finding) bool { return f.Check == check && strings.Contains(f.Found, text) })
		if i < 0 {
			t.Errorf("no finding of check %q contains %q: %+v", check, text, list)
			return new(Finding)
		}
		return &list[i]
	}
	list := Run(target(t, "log.dirs="+filepath.Join(dir, "new"), "listeners=PLAINTEXT://"+l.Addr().String()))
	for _, check := range []string{"address", "logins", "replicas"} {
		if f := find(list, check, ""); !f.Well || f.Do != "" {
			t.Errorf("%+v", f)
		}
	}
	if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("the checks left %v behind", left)
	}
	free, err := freeport.Addresses(1)
	if err != nil {
		t.Fatal(err)
	}
	list = Run(target(t, "log.dirs="+dir, "listeners=PLAINTEXT://0.0.0.0:1,CONTROLLER://127.0.0.1:2",
		"advertised.listeners=PLAINTEXT://"+free[0], "controller.listener.names=CONTROLLER",
		"controller.quorum.voters=1@127.0.0.1:2,2@127.0.0.1:3", "log.retention.ms=5", "default.replication.factor=1"))
	for check, text := range map[string]string{"address": "nothing is listening at the advertised address " + free[0],
		"logins": "other machines can connect to PLAINTEXT", "replicas": "one replica although there are 2 nodes",
		"durability": "log.retention.ms=5"} {
		if f := find(list, check, text); f.Well || f.Do == "" {
			t.Errorf("%+v", f)
		}
	}
}

// TestExpiringCertificate checks that an expiring certificate is reported a month ahead.
func TestExpiringCertificate(t *testing.T) {
	a := testcerts.New(t)
	for days, well := range map[int]bool{20: false, 60: true} {
		key, leaf := a.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: "node"}, DNSNames: []string{"localhost"}, NotAfter: time.Now().Add(time.Duration(days) * 24 * time.Hour)})
		k, c := a.PEM(key, leaf)
		list := checkCertificates(target(t, "listeners=SSL://127.0.0.1:1",
			"ssl.keystore.location="+a.Write("node.pem", append(k, c...))))
		if len(list) != 1 || list[0].Well != well {
			t.Errorf("%d days: %+v", days, list)
		}
	}
}

// TestSecurity checks three findings: a TLS listener without client authentication, a security setting that has no
// effect, and a CA that expires before the certificate.
func TestSecurity(t *testing.T) {
	a := testcerts.New(t)
	key, leaf := a.IssueLike(&x509.Certificate{Subject: pkix.Name{CommonName: "node"}, DNSNames: []string{"localhost"},
		NotAfter: time.Now().Add(300 * 24 * time.Hour)})
	k, c := a.PEM(key, leaf)
	open := target(t, "listeners=SSL://0.0.0.0:1", "ssl.keystore.location="+a.Write("node.pem",
		append(append(k, c...), a.CA()...)), "super.users=User:a")
	var output string
	for _, f := range append(checkSettings(open), checkCertificates(open)...) {
		if !f.Well {
			output += f.Found + "\n"
		}
	}
	for _, want := range []string{"other machines can connect to SSL without authentication",
		"super.users: every client has full access"} {
		if !strings.Contains(output, want) {
			t.Errorf("%q is missing from\n%s", want, output)
		}
	}
	if list := checkCertificates(open); !strings.Contains(list[0].Found, a.Leaf.NotAfter.Format(time.DateOnly)) {
		t.Errorf("%+v", list[0])
	}
	guarded := target(t, "listeners=SSL://0.0.0.0:1", "ssl.keystore.location="+a.Path("node.pem"),
		"ssl.truststore.location="+a.Path("ca.pem"), "ssl.client.auth=required")
	if list := checkSettings(guarded); !list[0].Well {
		t.Errorf("%+v", list[0])
	}
}
