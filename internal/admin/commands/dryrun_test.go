package commands

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/repeatflag/flagtest"
	"odradek/internal/testkit/need"
)

var destructiveName = regexp.MustCompile(`delete|remove|abort|expire|unregister|reset|release|accept|discard|prune`)

func TestEveryCommandIsClassified(t *testing.T) {
	for _, cmd := range flagtest.Commands(Root(nil))[1:] {
		name, class := commandName(cmd), cmdclass.Of(cmd)
		security := strings.HasPrefix(name, "acl ") || strings.HasPrefix(name, "user ")
		switch {
		case class == "":
			t.Errorf("%s has no class: set its Annotations with package cmdclass", name)
		case destructiveName.MatchString(cmd.Name()) && class != cmdclass.Destructive,
			security && cmd.HasFlags() && class == cmdclass.Routine:
			t.Errorf("%s cannot be %s", name, class)
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if cmdclass.OfFlag(cmd, f.Name) == cmdclass.Destructive || f.Name == "yes" {
				class = cmdclass.Destructive
			}
		})
		if class == cmdclass.Destructive && cmd.Flags().Lookup("dry-run") == nil {
			t.Errorf("%s is destructive, but has no --dry-run", name)
		}
	}
}

// startAuthorizingBroker starts a broker with an authorizer, and a topic t that has one record.
func startAuthorizingBroker(t *testing.T) (address string) {
	address = startBroker(t, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"super.users=User:ANONYMOUS", "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1")
	expect(t, "topic create t -p 1", 0, "")
	expect(t, "produce t", 0, "")
	return address
}

// expect runs a command with one line of input, and checks its exit code and output.
func expect(t *testing.T, line string, code int, want string) (stdout string) {
	t.Helper()
	r := runCommand(t, "hello\n", strings.Fields(line)...)
	if r.code != code || !strings.Contains(r.stdout+r.stderr, want) {
		t.Errorf("%s: %+v, want exit code %d and %q", line, r, code, want)
	}
	return r.stdout
}

func TestDryRunChangesNothing(t *testing.T) {
	address := startAuthorizingBroker(t)
	t.Chdir(t.TempDir())
	writeFile(t, "password", "secret")
	for _, line := range []string{"acl add --allow ann --producer --topic t", "user groups add ann devs",
		"user add ann --new-password-file password", "quota set --user ann --produce 1MB",
		"group reset-offsets g --topic t --to-latest --execute", "profile add p -b " + address,
		"group reset-offsets h --topic t --to-latest --execute"} {
		expect(t, line, 0, "")
	}
	for _, c := range []struct{ line, want, inspect string }{
		{"acl delete --user ann --topic t --topic t", "would delete 3 ACLs", "acl list"},
		{"user groups remove ann devs", "would remove ann from 1 group", "user groups list"},
		{"user add bob --new-password-file password", "would create user bob", "user list"},
		{"user delete ann", "would delete user ann", "user list"},
		{"quota delete --user ann", "would delete producer_byte_rate", "quota list"},
		{"group delete h", "would delete group h", "group list"},
		{"group delete-offsets g --topic t", "for 1 partition", "group reset-offsets g --all-topics --to-current"},
		{"profile delete p", "would delete 1 profile", "profile list"},
		{"topic delete-records t --before latest --yes", "up to 1 record", "topic offsets t --at earliest"},
		{"topic alter t -c retention.ms=9d", "would change retention.ms", "config describe -t t"},
		{"topic alter t -p 2", "would grow t from 1 to 2", "topic list"},
		{"topic delete t missing --if-exists", "would delete topic t", "topic list"},
	} {
		before := expect(t, c.inspect, 0, "")
		expect(t, c.line+" --dry-run", 0, c.want)
		if after := expect(t, c.inspect, 0, ""); after != before {
			t.Errorf("%s --dry-run changed %q to %q", c.line, before, after)
		}
		expect(t, c.line, 0, "")
		need.Eventually(t, c.line+" takes effect", func() bool { return expect(t, c.inspect, 0, "") != before })
	}
	expect(t, "topic create u", 0, "")
	expect(t, "topic export u -f password --dry-run", exitUsage, "already exists")
	expect(t, "topic export u -f password --overwrite --dry-run", 0, "would replace password")
	if text, _ := os.ReadFile("password"); string(text) != "secret" {
		t.Errorf("topic export --dry-run changed the file to %q", text)
	}
	expect(t, "topic delete missing --dry-run", 5, "missing")
	expect(t, "broker remove 1 --dry-run", exitFailed, "still has replicas")
	expect(t, "quorum unregister 1 --dry-run", exitFailed, "is a voter")
	expect(t, "cluster moves --cancel --dry-run", 0, "would cancel 0 reassignments")
	expect(t, "cluster moves --throttle 1MB --dry-run", exitUsage, "only to --cancel")
	expect(t, "serve --dry-run --accept-data-loss --data new --set listeners=PLAINTEXT://127.0.0.1:0 "+
		"--set admin.listener=127.0.0.1:0", 0, "loses committed data")
	if _, err := os.Stat("new"); err == nil {
		t.Error("serve --dry-run created its data directory")
	}
}

func TestTopicAlterChecksPolicyFirst(t *testing.T) {
	startAuthorizingBroker(t)
	expect(t, "config alter --brokers topic.policy.rules=retention.ms<=1M", exitUsage, "minutes or months")
	expect(t, "config alter --brokers topic.policy.rules=partitions<=2,retention.ms<=30d", 0, "")
	expect(t, "topic alter t -c retention.ms=31d", exitFailed, "retention.ms<=2592000000")
	expect(t, "topic alter t -p 3 --dry-run", exitFailed, "partitions<=2")
	expect(t, "topic alter t -p 3 -c retention.ms=9d", exitFailed, "partitions<=2")
	expect(t, "config describe -t t retention.ms", 0, "604800000")
}

func TestDryRunKeepsTransactionOpen(t *testing.T) {
	client, err := clientlib.New(clientlib.Config{Bootstrap: startAuthorizingBroker(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "id"})
	if err != nil {
		t.Fatal(err)
	}
	txn, err := producer.Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	err = txn.Produce(t.Context(), &clientlib.Message{Topic: "t"}, nil)
	if err := errors.Join(err, producer.Flush(t.Context())); err != nil {
		t.Fatal(err)
	}
	expect(t, "txn abort id --dry-run", 0, "would abort the transaction of id")
	if err := txn.Commit(t.Context()); err != nil {
		t.Error(err)
	}
}
