package beside

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/record"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// member is a node that runs either Odradek or Kafka.
type member struct {
	*testcluster.Node        // Properties is a server.properties in Kafka's format
	roles             string // process.roles
	isOdradek         bool
}

// newMember prepares a node. Its configuration file is written later.
func (c *cluster) newMember(at testcluster.Place, roles string) (*member, error) {
	n, err := testcluster.Process(c.binary, testcluster.Config{Places: []testcluster.Place{at}})
	if err != nil {
		return nil, err
	}
	n.File = filepath.Join(c.dir, fmt.Sprintf("n%d.log", at.ID))
	return &member{Node: n, roles: roles}, nil
}

// launch starts a member as Odradek or as Apache Kafka. The flags are for Odradek only.
func (c *cluster) launch(m *member, flags ...string) error {
	m.Flags, m.Substitute = flags, nil
	if !m.isOdradek {
		m.Substitute = func() *exec.Cmd { return c.kafkaCommand("kafka.Kafka", m.Properties) }
	}
	return m.Start()
}

// killAndRecover kills a member. If it ran Odradek, its journal is then replayed, so that its segments are complete and
// Kafka can start.
func (c *cluster) killAndRecover(ctx context.Context, m *member) error {
	if err := m.Kill(); err != nil || !m.isOdradek {
		return err
	}
	return testcluster.Recover(ctx, c.binary, filepath.Join(filepath.Dir(m.Properties), "data"))
}

func (m *member) hasRole(role string) bool { return strings.Contains(m.roles, role) }

type cluster struct {
	plan
	members           []*member
	security          *clusterSecurity // nil without authentication
	client            *kgo.Client      // a superuser client for checks, not part of the load
	initialVoterFlags []string         // the kafka-storage flags for the initial voters
	lastWaitReason    string           // the last condition that awaitInSync waited for
}

// kafkaCommand returns a command that runs a class of the Kafka version under test.
func (c *cluster) kafkaCommand(class string, args ...string) *exec.Cmd {
	return brokers.Java(c.nodeClasspath, class, args...)
}

// formatCommand returns the command that formats a node's directory.
func (c *cluster) formatCommand(class string, args ...string) *exec.Cmd {
	if c.release != "" {
		args = append(args, "--release-version", c.release)
	}
	args = append(args, c.initialVoterFlags...)
	return c.kafkaCommand(class, args...)
}

// startKafka starts a Kafka cluster that Kafka's own tools have formatted: three combined nodes, or three brokers and
// three controllers.
func startKafka(ctx context.Context, p plan) (*cluster, error) {
	c := &cluster{plan: p}
	if err := c.format(); err != nil {
		return c, err
	}
	for _, m := range c.members {
		if err := c.launch(m); err != nil {
			return c, err
		}
	}
	var err error
	if c.client, err = c.connect(administrator, kgo.MetadataMinAge(10*time.Millisecond), kgo.MetadataMaxAge(time.Second)); err != nil {
		return c, err
	}
	if err := c.createTopicAndWait(ctx, topic, partitions); err != nil {
		return c, err
	}
	if err := c.grant(ctx); err != nil || !c.tools {
		return c, err
	}
	return c, c.prepareTools(ctx)
}

// format configures and formats all nodes.
func (c *cluster) format() error {
	roles := []string{"broker,controller", "broker,controller", "broker,controller"}
	if c.dedicatedControllers {
		roles = []string{"broker", "broker", "broker", "controller", "controller", "controller"}
	}
	places, err := testcluster.Places(2 * len(roles))
	if err != nil {
		return err
	}
	places, interBrokerPlaces := places[:len(roles)], places[len(roles):]
	if c.secure {
		c.security = newClusterSecurity(filepath.Join(c.dir, "certificates"))
	}
	voters := places
	if c.dedicatedControllers {
		voters = places[3:]
	}
	for i, p := range places {
		m, err := c.newMember(p, roles[i])
		if err != nil {
			return err
		}
		settings := slices.Concat([]string{
			"process.roles=" + m.roles, "default.replication.factor=3", "min.insync.replicas=2",
			"offsets.topic.replication.factor=3", "transaction.state.log.replication.factor=3",
			"transaction.state.log.min.isr=2", "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3",
			"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		}, c.security.settings(m, interBrokerPlaces[i].Clients))
		if c.share {
			settings = append(settings, shareSettings(3)...)
		}
		if c.dynamic {
			settings = append(settings, c.dynamicQuorumSettings(m, voters)...)
		}
		if m.Properties, err = testcluster.FormatKafka(c.formatCommand, filepath.Join(c.dir, fmt.Sprintf("n%d", p.ID)),
			p, voters, settings...); err != nil {
			return err
		}
		c.members = append(c.members, m)
	}
	return nil
}

// dynamicQuorumSettings prepares a node's formatting for a dynamic quorum, and returns its settings.
func (c *cluster) dynamicQuorumSettings(m *member, voters []testcluster.Place) []string {
	var servers []string
	for _, v := range voters {
		servers = append(servers, v.Controllers)
	}
	if c.initialVoterFlags = nil; m.hasRole("controller") {
		c.initialVoterFlags = initialControllers(voters)
	}
	return []string{"controller.quorum.voters=", "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")}
}

// initialControllers returns the flag that lists the first voters of a dynamic quorum.
func initialControllers(voters []testcluster.Place) []string {
	var list []string
	for _, v := range voters {
		list = append(list, fmt.Sprintf("%d@%s:%v", v.ID, v.Controllers, record.UUID{0: 7, 15: byte(v.ID)}))
	}
	return []string{"--initial-controllers", strings.Join(list, ",")}
}

// brokers returns the members with the broker role.
func (c *cluster) brokers() []*member {
	return slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return !m.hasRole("broker") })
}

func (c *cluster) bootstrap() (out []string) {
	for _, m := range c.brokers() {
		out = append(out, m.Clients)
	}
	return out
}

// connect creates a client that authenticates as a user.
func (c *cluster) connect(as user, opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat(opts, []kgo.Opt{kgo.SeedBrokers(c.bootstrap()...)},
		c.security.clientOptions(as))...)
}

// createTopicAndWait creates a topic, retrying until three brokers are available.
func (c *cluster) createTopicAndWait(ctx context.Context, name string, partitions int32) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	for {
		created, err := kadm.NewClient(c.client).CreateTopic(ctx, partitions, 3, nil, name)
		if err == nil && created.Err == nil {
			return c.awaitInSync(ctx)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("cannot create topic %s: %w", name, errors.Join(err, created.Err))
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (c *cluster) killAll() {
	if c.client != nil {
		c.client.Close()
	}
	for _, m := range c.members {
		if m.Running() {
			_ = m.Kill()
		}
	}
}
