// Package testkdc runs an MIT Kerberos KDC on loopback, for tests.
package testkdc

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"odradek/internal/base/freeport"
	"odradek/internal/testkit/need"
)

// Realm is the KDC's realm.
const Realm = "ODRADEK.TEST"

// configuration serves the KDC and its clients. It disables all DNS lookups.
const configuration = `[libdefaults]
  default_realm = %[1]s
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  %[1]s = {
    kdc = %[2]s
    kdc_listen = ""
    kdc_tcp_listen = %[2]s
    database_name = %[3]s/principals
    key_stash_file = %[3]s/stash
  }
[logging]
  default = FILE:%[3]s/log
`

// KDC is a running key distribution center.
type KDC struct {
	Config string // the path of krb5.conf
	Stop   func() // also called when the test ends

	t          testing.TB
	principals []string
}

// Start starts a KDC, and points the environment of the test and of its subprocesses to it. It skips the test if MIT
// Kerberos is not installed.
func Start(t testing.TB) *KDC {
	t.Setenv("PATH", os.Getenv("PATH")+string(os.PathListSeparator)+"/usr/sbin")
	for _, program := range []string{"krb5kdc", "kadmin.local", "kinit"} {
		need.Tool(t, program)
	}
	dir := t.TempDir()
	k := &KDC{t: t, Config: filepath.Join(dir, "krb5.conf")}
	free, err := freeport.Addresses(1)
	k.check(err)
	address := free[0]
	k.check(os.WriteFile(k.Config, fmt.Appendf(nil, configuration, Realm, address, dir), 0o600))
	t.Setenv("KRB5_CONFIG", k.Config)
	t.Setenv("KRB5_KDC_PROFILE", k.Config)
	t.Setenv("KRB5CCNAME", filepath.Join(dir, "tickets"))
	t.Setenv("KAFKA_OPTS", "")
	k.run("kdb5_util", "create", "-s", "-P", "master")
	server := exec.Command("krb5kdc", "-n")
	k.check(server.Start())
	k.Stop = sync.OnceFunc(func() { _, _ = server.Process.Kill(), server.Wait() })
	t.Cleanup(k.Stop)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			k.check(conn.Close())
			return k
		} else if time.Now().After(deadline) {
			log, _ := os.ReadFile(filepath.Join(dir, "log"))
			t.Fatalf("the KDC did not start: %v\n%s", err, log)
		}
	}
}

// Keytab gives a principal new keys, and returns the path of a keytab with them. The options are those of ktadd.
func (k *KDC) Keytab(principal string, options ...string) string {
	if !slices.Contains(k.principals, principal) {
		k.principals = append(k.principals, principal)
		k.run("kadmin.local", "addprinc", "-randkey", "+requires_preauth", principal)
	}
	path := filepath.Join(k.t.TempDir(), "keytab")
	k.run("kadmin.local", slices.Concat([]string{"ktadd", "-k", path}, options, []string{principal})...)
	return path
}

// JAAS gives a principal new keys, and returns its value of sasl.jaas.config.
func (k *KDC) JAAS(principal string) string {
	return fmt.Sprintf("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "+
		"keyTab=%q principal=%q;", k.Keytab(principal), principal+"@"+Realm)
}

// Kinit returns the path of a new ticket cache.
func (k *KDC) Kinit(principal, keytab string) string {
	path := filepath.Join(k.t.TempDir(), "tickets")
	k.run("kinit", "-c", path, "-k", "-t", keytab, principal)
	return path
}

func (k *KDC) run(program string, args ...string) {
	if out, err := exec.CommandContext(k.t.Context(), program, args...).CombinedOutput(); err != nil {
		k.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}

func (k *KDC) check(err error) {
	if err != nil {
		k.t.Fatal(err)
	}
}
