// Package applycheck tests odradek apply and odradek export against Apache Kafka.
package applycheck

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
)

// Command is scripts/e2e apply-check.
var Command = harness.Command{
	Name:    "apply-check",
	Usage:   "BINARY [-topics N]",
	Summary: "Export a Kafka cluster and apply the export to Odradek",
	Help: `Applies topics, users, ACLs and quotas to Apache Kafka, exports them, and applies the export to an
empty node of BINARY. odradek apply --check must then pass on both brokers, and their exports must
be equal. The check then updates and prunes resources on both. tools-check runs a short form.

Exit code 1: a command had an unexpected result, or a broker did not start.
Exit code 3: Kafka's jars are not available.`,
	Run: command,
}

// ShortTopics is the number of generated topics in the short form.
const ShortTopics = 5

//go:embed testdata/resources.yaml
var resources string

var settings = map[string]string{"super.users": "User:ANONYMOUS",
	"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}

func command(ctx context.Context, env *harness.Env) error {
	topics := env.Flags.Int("topics", 5000, "number of generated topics")
	binary, classpath, err := env.ParseComparison(ctx)
	if err != nil {
		return err
	}
	kafka, err := brokers.StartKafka(classpath, filepath.Join(env.Dir, "kafka"), settings)
	if err != nil {
		return err
	}
	defer kafka.End()
	return Run(binary, kafka.Address, filepath.Join(env.Dir, "odradek"), *topics)
}

// Run runs the check against a Kafka broker that has an authorizer and lets any client do anything.
// It starts its own node in dir.
func Run(binary, kafkaAddress, dir string, topics int) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	node, err := brokers.StartOdradek(binary, dir, settings)
	if err != nil {
		return err
	}
	defer node.End()
	c := &check{binary: binary, dir: dir}
	kafka, odradek := broker{"Kafka", kafkaAddress}, broker{"Odradek", node.Address}
	var input strings.Builder
	input.WriteString(resources)
	for i := range topics {
		fmt.Fprintf(&input, "---\nkind: Topic\nname: apply.bulk-%d\npartitions: 1\nconfig: {segment.ms: %dh}\n", i, i+1)
	}
	c.applyTwice(kafka, input.String(), "")
	exported := c.run(kafka, "", 0, "export")
	c.writePasswords(exported)
	c.run(odradek, exported, exitDiffers, "apply -f - --check")
	c.run(odradek, "", 0, "cluster features upgrade metadata.version=32") // for the ACL with an address range
	c.applyTwice(odradek, exported, " --secrets secrets")
	for _, b := range []broker{kafka, odradek} {
		c.run(b, exported, 0, "apply -f - --check --prune --scope topics=* --scope users=* "+
			"--scope acls=* --scope quotas=*")
		c.run(b, input.String(), 0, "apply -f - --check")
	}
	if again := c.run(odradek, "", 0, "export"); c.err == nil && again != exported {
		return fmt.Errorf("the exports differ\nKafka:\n%.5000s\nOdradek:\n%.5000s", exported, again)
	}
	for _, b := range []broker{kafka, odradek} {
		c.checkUpdateAndPrune(b)
	}
	return c.err
}

const (
	exitFailed  = 1
	exitDiffers = 7
)

type broker struct{ name, address string }

// check runs commands until one has an unexpected result.
type check struct {
	binary, dir string
	err         error
}

// run runs a command line and returns its standard output.
func (c *check) run(b broker, stdin string, want int, line string) string {
	if c.err != nil {
		return ""
	}
	cmd := exec.Command(c.binary, append(strings.Fields(line), "--bootstrap", b.address, "--timeout", "5m")...)
	var stderr strings.Builder
	cmd.Dir, cmd.Stdin, cmd.Stderr = c.dir, strings.NewReader(stdin), &stderr
	cmd.Env = append(os.Environ(), "APPLY_PASSWORD=secret")
	start := time.Now()
	stdout, err := cmd.Output()
	messages := strings.Split(strings.TrimSpace(stderr.String()), "\n")
	fmt.Printf("%s: %s: exit code %d in %.1f s: %s\n", b.name, line, cmd.ProcessState.ExitCode(),
		time.Since(start).Seconds(), messages[len(messages)-1])
	if cmd.ProcessState.ExitCode() != want {
		c.err = fmt.Errorf("%s: %s: %v, want exit code %d\n%.5000s%s", b.name, line, err, want, stdout, &stderr)
	}
	return string(stdout)
}

// applyTwice applies an input twice. The first run must make changes, and the second must make none.
func (c *check) applyTwice(b broker, input, flags string) {
	first, second := c.run(b, input, 0, "apply -f -"+flags), c.run(b, input, 0, "apply -f -"+flags)
	if c.err == nil && (first == "" || second != "") {
		c.err = fmt.Errorf("%s: the first plan is\n%.2000s\nand the second is\n%.2000s", b.name, first, second)
	}
}

// writePasswords creates a password file for each user of an export.
func (c *check) writePasswords(exported string) {
	for _, rest := range strings.Split(exported, "kind: User\nname: ")[1:] {
		user, _, _ := strings.Cut(rest, "\n")
		dir := filepath.Join(c.dir, "secrets", user)
		c.err = errors.Join(c.err, os.MkdirAll(dir, 0o700),
			os.WriteFile(filepath.Join(dir, "password"), []byte("secret\n"), 0o600))
	}
}

// checkUpdateAndPrune checks that invalid inputs change nothing, and then updates and prunes every kind of resource.
func (c *check) checkUpdateAndPrune(b broker) {
	const smaller = `
{kind: Topic, name: apply.orders, partitions: 3, config: {retention.ms: 1h}}
---
{kind: User, name: apply-ann, mechanisms: SCRAM-SHA-512}
---
{kind: ACL, principal: apply-ann, rules: [{resource: topic, name: "*", operations: describe, host: 192.0.2.0/24}]}
---
{kind: Quota, user: apply-ann, clientId: <default>, limits: {request_percentage: 50}}
`
	const prune = " --yes --prune --scope topics=apply.defaults --scope topics=apply.bulk-0 --scope users=apply-* " +
		"--scope acls=apply-* --scope acls=CN=apply-* --scope quotas=apply* --scope quotas=192.0.2.7"
	before := c.run(b, "", 0, "export")
	for _, impossible := range []string{
		"{kind: Topic, name: apply.new, replicationFactor: 2}",
		"{kind: Topic, name: apply.bulk-1, config: {retention.ms: soon}}",
	} {
		c.run(b, smaller+"---\n"+impossible, exitFailed, "apply -f - --yes")
	}
	if after := c.run(b, "", 0, "export"); c.err == nil && after != before {
		c.err = fmt.Errorf("%s: a rejected input changed the cluster", b.name)
	}
	c.applyTwice(b, smaller, prune)
}
