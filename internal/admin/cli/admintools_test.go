package cli

import (
	"encoding/base64"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/contract"
	"odradek/core/security"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/streamstest"
	"odradek/internal/testkit/testcluster"
	"odradek/node/runtime"
)

// newClusterShell starts nodes, and returns a shell that is connected to the first.
func newClusterShell(t *testing.T, config testcluster.Config) (schemaShell, testcluster.LocalCluster) {
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	config.Settings = append(config.Settings, "offsets.topic.num.partitions=1", "offsets.topic.replication.factor=1",
		"auto.leader.rebalance.enable=false", "broker.session.timeout.ms=60000")
	nodes := testcluster.InProcess(t, config)
	t.Setenv(bootstrapVariable, nodes.Node(1).Address())
	return schemaShell{t}, nodes
}

func (s schemaShell) eventuallyPrints(line, pattern string) {
	s.Helper()
	need.Eventually(s, line+" prints "+pattern, func() bool {
		return regexp.MustCompile(pattern).MatchString(runLine(s.T, line).stdout)
	})
}

func TestPreferredElectionAndPartitionStates(t *testing.T) {
	places, err := testcluster.Places(2)
	if err != nil {
		t.Fatal(err)
	}
	s, nodes := newClusterShell(t, testcluster.Config{Places: places, Voters: []int{1}})
	controller := " --logger 1 --controller --bootstrap " + places[0].Controllers
	s.run("config alter odradek.request=ERROR"+controller, 0)
	s.run("config describe"+controller, 0, "odradek.request\tERROR")
	s.run("config describe --topic a --controller", exitUsage, "requires --logger")
	s.eventuallyPrints("cluster api-versions", `(?m)^2\t0\tProduce\t0\t\d+$`)
	s.run("topic create a --replica-assignment 1:2,2:1 -p 2", exitUsage, "remove -p and -r")
	s.run("topic create a --replica-assignment 1;2", exitUsage, "invalid --replica-assignment")
	s.prints("topic create a --replica-assignment 1:2,2:1 -c min.insync.replicas=2", "a\t2\t2\n")
	s.eventuallyPrints("topic partitions a --only at-min-isr", `^a\t0\t1\t1,2\t.*\na\t1\t2\t2,1\t`)
	s.run("cluster elect --preferred", 0, "nothing to elect")
	s.run("cluster elect --preferred --accept-data-loss", exitUsage)

	client, err := clientlib.New(clientlib.Config{Bootstrap: nodes.Node(1).Address()})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	reordered := clientlib.Assignment{TopicPartition: clientlib.TopicPartition{Topic: "a"}, Replicas: []int32{2, 1}}
	if _, err := client.Admin().Reassign(t.Context(), false, reordered); err != nil {
		t.Fatal(err)
	}
	s.eventuallyPrints("cluster elect --preferred --dry-run", "^a\t0\teligible\n$")
	s.prints("cluster elect --preferred a-1", "")
	s.prints("cluster elect --preferred", "a\t0\telected\n")
	s.eventuallyPrints("topic partitions a", `^a\t0\t2\t2,1\t`)

	s.run("topic create b --replica-assignment 2 -c min.insync.replicas=2", 0)
	// KAFKA-21377: the minimum never exceeds the number of replicas.
	s.eventuallyPrints("topic partitions b", `^b\t0\t2\t`)
	s.run("topic partitions b --only under-min-isr", 0, "no matching partitions")
	s.run("topic partitions b --only at-min-isr", 0, "b\t0\t2\t")
	if err := nodes.Node(2).Stop(); err != nil {
		t.Fatal(err)
	}
	s.eventuallyPrints("topic partitions --only offline", `^b\t0\t-\t2\t.*\n$`)
	s.eventuallyPrints("topic partitions --only under-min-isr", `^a\t0\t1\t.*\na\t1\t1\t.*\nb\t0\t`)
	s.run("topic partitions a --only under-replicated", 0, "a\t1\t1\t2,1\t1\t")
	s.run("cluster elect --preferred a-0", exitFailed, "a\t0\tout-of-sync", "is not in sync")
	row := s.run("topic partitions b", 0)
	s.prints("topic partitions --topic-id="+strings.TrimSpace(row[strings.LastIndex(row, "\t"):]), row)
	s.run("topic partitions --topic-id none", exitNotFound)
	s.run("topic partitions --only sick", exitUsage, "under-min-isr")
}

func TestStreamsAndSubscriptionCommands(t *testing.T) {
	s, _ := newClusterShell(t, testcluster.Config{})
	s.run("topic create shop-a-changelog shop-b-repartition shop-changelog shop-orders shop-v2-a-changelog "+
		"shopping-a-changelog shop-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic", 0)
	streamstest.Join(t, os.Getenv(bootstrapVariable), "shop-v2", "one", "shop-orders")
	s.prints("group topology shop-v2", "0\tsource\tshop-orders\n0\tchangelog\tshop-orders\n")
	s.run("group topology shop", exitNotFound)
	s.run("group delete-internal-topics shop-v2 --yes", exitFailed, "has 1 active member")
	s.run("group delete-internal-topics shop", exitUsage, "deletes 3 topics", "omitting shop-v2-a-changelog")
	s.run("group delete-internal-topics shop --topic shop-orders --yes", exitNotFound, "not an internal topic")
	s.prints("group delete-internal-topics shop --topic shop-a-changelog --yes", "shop-a-changelog\n")
	s.run("group delete-internal-topics shop --yes", 0, "deleted 2 of 2 topics")
	s.prints("topic list",
		"shop-changelog\t1\t1\nshop-orders\t1\t1\nshop-v2-a-changelog\t1\t1\nshopping-a-changelog\t1\t1\n")

	testInputTopicsAreNotInternal(s)

	s.run("config subscriptions", 0, "no client metrics subscriptions")
	s.run("config alter --client-metrics all metrics=* interval.ms=1m", 0)
	s.eventuallyPrints("config subscriptions", "^all\n$")
	s.run("quorum unregister 2", exitFailed, "first run odradek cluster features upgrade metadata.version=33")
}

// The application pay-v2 has no group, as after its deletion.
func TestAmbiguousInternalTopicsMustBeNamed(t *testing.T) {
	s, _ := newClusterShell(t, testcluster.Config{})
	s.run("topic create pay-a-changelog pay-by-user-changelog pay-by-user-repartition pay-v2-a-changelog "+
		"pay-KSTREAM-REDUCE-STATE-STORE-0000000003-changelog pay-v2-KSTREAM-MAP-0000000001-repartition", 0)
	s.run("group reset-offsets pay --topic pay-by-user-repartition --to-earliest --execute", 0)
	const risk = "may own pay-v2-KSTREAM-MAP-0000000001-repartition, pay-v2-a-changelog"
	s.run("group delete-internal-topics pay --dry-run", 0, risk)
	s.run("group delete-internal-topics pay --yes", exitUsage, risk, "--topic")

	// The application pay may have the store v2-a.
	s.run("group delete-internal-topics pay-v2 --yes", exitUsage, "may own pay-v2-a-changelog: ")
	s.run("group delete-internal-topics pay-v2 --yes --topic pay-v2-a-changelog", 0, "deleted 1 of 1")
	s.run("group delete-internal-topics pay-v2 --yes", 0, "deleted 1 of 1")
	s.run("group delete-internal-topics pay --yes", 0, "deleted 4 of 4")
}

func TestTokenCommands(t *testing.T) {
	s, nodes := newClusterShell(t, testcluster.Config{Settings: []string{"listeners=SASL_PLAINTEXT://127.0.0.1:0",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "sasl.mechanism.inter.broker.protocol=PLAIN",
		"delegation.token.secret.key=secret", `listener.name.sasl_plaintext.plain.sasl.jaas.config=` +
			`org.apache.kafka.common.security.plain.PlainLoginModule required username="ann" password="a" ` +
			`user_ann="a" user_bob="a";`}})
	const as = " -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.password=a -X sasl.username="
	token := strings.Fields(s.run("token create --renewer carol --max-lifetime 2d"+as+"ann", 0, "User:ann\tUser:carol"))
	id, hmac := token[0], token[len(token)-1]
	s.write("job.properties", "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config="+
		`org.apache.kafka.common.security.scram.ScramLoginModule required tokenauth=true username="`+id+
		`" password="`+hmac+`";`)
	s.run("topic list --config job.properties", 0)
	s.run("token create --config job.properties", exitFailed, "not with a delegation token")
	s.prints("token list"+as+"ann", strings.Join(token[:5], "\t")+"\n")
	s.run("token list --show-hmac -o json"+as+"ann", 0, hmac)
	s.prints("token list --owner bob"+as+"ann", "")
	s.run("token create --max-lifetime 0"+as+"ann", exitUsage, "positive duration")

	// The token and its first HMAC work in each step of a key rotation, but not without their key.
	for _, step := range []struct {
		key, alternate string
		code           int
	}{{"secret", "new", 0}, {"new", "", exitAuth}, {"new", "secret", 0}} {
		err := errors.Join(nodes.Node(1).Stop(), nodes.Node(1).Start(t.Context(), func(_ int, o *runtime.Options) {
			o.Config = append(o.Config, contract.KeyValue{Key: "delegation.token.secret.key", Value: step.key},
				contract.KeyValue{Key: "delegation.token.alternate.secret.key", Value: step.alternate})
		}))
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv(bootstrapVariable, nodes.Node(1).Address())
		s.run("topic list --config job.properties", step.code)
	}
	renewWithHMAC(t, nodes.Node(1).Address(), hmac)

	change := func(arguments, user string) result {
		return runLine(t, "token "+arguments+" --timeout 2m"+as+user+" -- "+id)
	}
	if r := change("renew --period 1h", "ann"); r.code != 0 || strings.Fields(r.stdout)[3] >= token[3] {
		t.Errorf("the token expired at %s before: %+v", token[3], r)
	}
	if r := change("expire --dry-run", "ann"); r.code != 0 || !strings.Contains(r.stderr, "would let token") {
		t.Errorf("dry run: %+v", r)
	}
	if r := change("expire", "bob"); r.code == 0 || !strings.Contains(r.stderr, "only the owner") {
		t.Errorf("another user: %+v", r)
	}
	if r := change("expire", "ann"); r.code != 0 || strings.Contains(r.stdout, hmac) {
		t.Errorf("the owner: %+v", r)
	}
	s.run("topic list --config job.properties", exitAuth)
	s.run("token renew unknown"+as+"ann", exitNotFound)
}

func TestFirstJoinReportsNoTimeout(t *testing.T) {
	need.Long(t) // the delay must exceed the time after which a command reports what it waits for
	s, _ := newClusterShell(t, testcluster.Config{Settings: []string{"group.initial.rebalance.delay.ms=3000"}})
	s.run("produce orders --create < book", 0)
	if r := mustRun(t, "consume orders --group billing --timeout 2m"); strings.Contains(r.stderr, "timed out") ||
		!strings.Contains(r.stderr, "waiting for the other members") {
		t.Errorf("%+v", r)
	}
}

// renewWithHMAC renews a token as the user ann. Unlike the command, a job sends the HMAC that it has stored.
func renewWithHMAC(t *testing.T, address, hmac string) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: address,
		Login: &security.Credentials{Mechanism: "PLAIN", User: "ann", Password: "a"}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	raw, _ := base64.StdEncoding.DecodeString(hmac)
	resp, err := client.Do(t.Context(), clientlib.Operation{Request: &kmsg.RenewDelegationTokenRequest{HMAC: raw}})
	if err != nil || resp.(*kmsg.RenewDelegationTokenResponse).ErrorCode != 0 {
		t.Fatalf("the renewal returned %+v, %v", resp, err)
	}
}
