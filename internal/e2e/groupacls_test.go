package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/core/config"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/idp"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
)

// groupCases are the users of each test. The users ann and tim get their groups from their credentials, and the group
// of sam is stored in the cluster.
var groupCases = []struct {
	user    string
	groups  []string
	allowed bool
}{{"ann", []string{"eng"}, true}, {"tim", []string{"eng", "temps"}, false}, {"sam", nil, true}, {"zoe", nil, false}}

// allowEngDenyTemps creates the topic t, with ACLs that allow the group eng and deny the group temps. flags must
// authenticate the odradek commands as a super user.
func allowEngDenyTemps(t *testing.T, n *node, flags ...string) {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"topic create t", "acl add --deny Group:temps --operation all --topic t",
		"acl add --allow Group:eng --producer --consumer --topic t --group *", "user groups add sam eng"} {
		args := append(strings.Fields(line+" --bootstrap "+n.address), flags...)
		if out, err := exec.Command(path, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
}

func TestGroupACLsWithKcat(t *testing.T) {
	t.Parallel()
	need.Tool(t, "kcat")
	ca := testcerts.New(t)
	n := start(t, "listener.security.protocol.map=PLAINTEXT:SSL", "inter.broker.listener.name=PLAINTEXT",
		"ssl.client.auth=required", "ssl.keystore.location="+ca.Identity("admin"),
		"ssl.truststore.location="+ca.Path("ca.pem"), "ssl.principal.mapping.rules=RULE:^CN=([^,]*).*$/$1/",
		"authorizer.class.name="+config.StandardAuthorizer, "super.users=User:admin", config.GroupsAttributeKey+"=OU")
	with := func(file string) []string {
		return []string{"-X", "security.protocol=ssl", "-X", "ssl.ca.location=" + ca.Path("ca.pem"),
			"-X", "ssl.certificate.location=" + file, "-X", "ssl.key.location=" + file}
	}
	allowEngDenyTemps(t, n, with(ca.Path("admin.pem"))...)
	for _, c := range groupCases {
		flags := with(ca.Identity(c.user, c.groups...))
		for _, mode := range []string{"-P", "-Ce"} {
			output, ok := kcat(t, n, "hello\n", append(flags, mode, "-t", "t")...)
			if ok != c.allowed || strings.Contains(output, "authorization failed") == c.allowed ||
				mode == "-Ce" && strings.Contains(output, "hello") != c.allowed {
				t.Errorf("kcat %s as %s: %s", mode, c.user, output)
			}
		}
	}
}

// startWithGroupClaim starts a node that reads a nested claim, and a provider that has the users of groupCases.
func startWithGroupClaim(t *testing.T) (*node, *idp.Provider) {
	p := startProvider(t, time.Hour)
	for _, c := range groupCases {
		p.SetClaims(c.user, map[string]any{"realm_access": map[string]any{"roles": append([]string{}, c.groups...)}})
	}
	n := startOAuthNode(t, p, "30", "authorizer.class.name="+config.StandardAuthorizer, "super.users=User:admin",
		config.GroupsClaimKey+"=$.realm_access.roles", "offsets.topic.num.partitions=1",
		"group.initial.rebalance.delay.ms=0")
	allowEngDenyTemps(t, n, "--config", accountFile(t, p, "admin"))
	return n, p
}

func TestOutsideGroupACLsWithJava(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath := java(t)
	n, p := startWithGroupClaim(t)
	expect := func(user, want, class, args string) {
		t.Helper()
		cmd := complains(brokers.Java(classpath, "org.apache.kafka.tools."+class, append(strings.Fields(args),
			"--bootstrap-server", n.address, "--command-config", accountFile(t, p, user))...))
		cmd.Env = append(os.Environ(),
			"JAVA_TOOL_OPTIONS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="+p.TokenURL())
		cmd.Stdin = strings.NewReader("hello\n")
		out, _ := cmd.CombinedOutput() // the tools exit with 0 after some errors
		if !strings.Contains(string(out), want) {
			t.Errorf("%s as %s did not print %q:\n%s", class, user, want, tail(string(out), 2000))
		}
	}
	const consume = "--topic t --from-beginning --max-messages 1 --timeout-ms 60000"
	expect("ann", "", "ConsoleProducer", "--topic t --sync")
	expect("tim", "TopicAuthorizationException", "consumer.ConsoleConsumer", consume)
	expect("zoe", "AuthorizationException", "consumer.ConsoleConsumer", consume)
	expect("ann", "hello", "consumer.ConsoleConsumer", consume+" --command-property group.protocol=consumer")
	expect("sam", "hello", "consumer.ConsoleConsumer", consume)
	expect("unlisted", "the claim is missing", "AclCommand", "--list")
	expect("admin", "principal=Member:sam", "AclCommand", "--list")
}

func TestOutsideGroupACLsWithLibrdkafka(t *testing.T) {
	need.Long(t)
	t.Parallel()
	interpreter := tool(t, "client-tools", "python")
	n, p := startWithGroupClaim(t)
	run := func(user, action string) string {
		out, err := exec.CommandContext(deadline(t, time.Minute), interpreter, "clients/groupacls.py", action,
			n.address, p.TokenURL(), user, idp.Secret(user)).Output()
		if err != nil {
			t.Fatalf("%s as %s: %v\n%s", action, user, err, out)
		}
		return string(out)
	}
	for _, c := range groupCases {
		want := map[bool]string{true: "written\n", false: "TOPIC_AUTHORIZATION_FAILED\n"}[c.allowed]
		if got := run(c.user, "produce"); got != want {
			t.Errorf("%s: got %q, want %q", c.user, got, want)
		}
	}
	if got := run("admin", "list"); !strings.Contains(got, "Group:temps") {
		t.Errorf("the client cannot list the ACLs next to a stored group: %s", got)
	}
}

// TestOutsideGroupDenyBesideKafka tests group ACLs in a mixed cluster with a Kafka controller and an Odradek broker.
func TestOutsideGroupDenyBesideKafka(t *testing.T) {
	need.Long(t)
	t.Parallel()
	classpath, dir := java(t), t.TempDir()
	controller, addresses := freeAddress(t), []string{freeAddress(t), freeAddress(t)}
	properties := func(id int, own string) string {
		path := filepath.Join(dir, fmt.Sprint(id, ".properties"))
		text := fmt.Sprintf("node.id=%d\nlog.dirs=%s/%[1]d\ncontroller.quorum.voters=1@%[3]s\n"+
			"controller.listener.names=CONTROLLER\nauthorizer.class.name=%s\nsuper.users=User:ANONYMOUS\n%s\n",
			id, dir, controller, config.StandardAuthorizer, own)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	run := func(cmd *exec.Cmd) *testcluster.Broker {
		b := new(testcluster.Broker)
		if err := b.Run(cmd); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Kill() })
		return b
	}
	kafka := properties(1, "process.roles=broker,controller\nlisteners=PLAINTEXT://"+addresses[0]+",CONTROLLER://"+
		controller)
	format := brokers.Java(classpath, "kafka.tools.StorageTool", "format", "-t", testcluster.ClusterID, "-c", kafka)
	path, err := binary()
	if out, failed := format.CombinedOutput(); err != nil || failed != nil {
		t.Fatalf("%v, %v: %s", err, failed, out)
	}
	run(brokers.Java(classpath, "kafka.Kafka", kafka))
	ours := run(exec.Command(path, "serve", "--cluster-id", testcluster.ClusterID, "--config", properties(2,
		"process.roles=broker\nlisteners=PLAINTEXT://"+addresses[1]+"\nadmin.listener="+freeAddress(t))))
	odradek := func(address, line string) string {
		out, _ := exec.Command(path, append(strings.Fields(line), "--bootstrap", address)...).CombinedOutput()
		return string(out)
	}
	for _, address := range addresses {
		need.Eventually(t, "the broker knows both brokers", func() bool {
			out := odradek(address, "cluster info")
			return strings.Contains(out, addresses[0]) && strings.Contains(out, addresses[1])
		})
	}
	for _, address := range addresses {
		if out := odradek(address, "user groups add sam temps"); out != "sam\ttemps\n" {
			t.Errorf("storing a membership through %s: %s", address, out)
		}
		out := odradek(address, "acl add --deny Group:temps --operation read --topic t")
		if !strings.Contains(out, "POLICY_VIOLATION") || !strings.Contains(out, "broker 1") {
			t.Errorf("creating a DENY through %s: %s", address, out)
		}
	}
	deny := kadm.NewACLs().Deny("Group:temps").DenyHosts().Topics("t").Operations(kadm.OpRead).
		ResourcePatternType(kadm.ACLPatternLiteral)
	need.Eventually(t, "another client creates the DENY through Kafka, and Odradek warns", func() bool {
		_, _ = kadm.NewClient(client(t, &node{address: addresses[0]})).CreateACLs(t.Context(), deny)
		return strings.Contains(ours.Said(), "group-deny-not-enforced")
	})
	for _, address := range addresses {
		if out := odradek(address, "cluster health"); !strings.Contains(out, "broker 1 ignores the cluster's DENY") {
			t.Errorf("cluster health through %s: %s", address, out)
		}
	}
}
