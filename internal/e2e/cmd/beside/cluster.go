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
	"odradek/internal/testcluster"
)

// member is a node, of either make.
type member struct {
	*testcluster.Node        // Properties is a server.properties in Kafka's own format
	roles             string // process.roles
	ours              bool
}

// newMember prepares a node whose configuration file is yet to be written.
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
	if !m.ours {
		m.Substitute = func() *exec.Cmd { return c.kafka("kafka.Kafka", m.Properties) }
	}
	return m.Start()
}

func (m *member) serves(role string) bool { return strings.Contains(m.roles, role) }

type cluster struct {
	plan
	members []*member
	guard   *guard      // nil: nobody logs in
	client  *kgo.Client // may do everything; it looks, and is no part of the load
	initial []string    // what kafka-storage is told of the voters of the node that it formats
	waited  string      // what was missing last until all was in sync
}

// kafka runs a class of the version that the nodes of Kafka's have.
func (c *cluster) kafka(class string, args ...string) *exec.Cmd {
	return brokers.Java(c.versions, class, args...)
}

// formats runs the tool that lays out a node's directory.
func (c *cluster) formats(class string, args ...string) *exec.Cmd {
	if c.release != "" {
		args = append(args, "--release-version", c.release)
	}
	args = append(args, c.initial...)
	return c.kafka(class, args...)
}

// startKafka makes a cluster of three nodes as Kafka's own tools do, or of three brokers and three
// controllers.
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
	if err := c.create(ctx, topic, partitions); err != nil {
		return c, err
	}
	if err := c.grant(ctx); err != nil || !c.tools {
		return c, err
	}
	return c, c.prepareTools(ctx)
}

// format lays the nodes out.
func (c *cluster) format() error {
	roles := []string{"broker,controller", "broker,controller", "broker,controller"}
	if c.apart {
		roles = []string{"broker", "broker", "broker", "controller", "controller", "controller"}
	}
	places, err := testcluster.Places(2 * len(roles))
	if err != nil {
		return err
	}
	places, between := places[:len(roles)], places[len(roles):]
	if c.secure {
		c.guard = newGuard(filepath.Join(c.dir, "certificates"))
	}
	voters := places
	if c.apart {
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
		}, c.guard.settings(m, between[i].Clients))
		if c.share {
			settings = append(settings, shareSettings(3)...)
		}
		if c.dynamic {
			settings = append(settings, c.dynamically(m, voters)...)
		}
		if m.Properties, err = testcluster.FormatKafka(c.formats, filepath.Join(c.dir, fmt.Sprintf("n%d", p.ID)), p, voters, settings...); err != nil {
			return err
		}
		c.members = append(c.members, m)
	}
	return nil
}

// dynamically has a node formatted for a dynamic quorum, and returns its settings for that.
func (c *cluster) dynamically(m *member, voters []testcluster.Place) []string {
	var servers []string
	for _, v := range voters {
		servers = append(servers, v.Controllers)
	}
	if c.initial = nil; m.serves("controller") {
		c.initial = initialControllers(voters)
	}
	return []string{"controller.quorum.voters=", "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")}
}

// initialControllers is the flag that names the first voters of a dynamic quorum.
func initialControllers(voters []testcluster.Place) []string {
	var list []string
	for _, v := range voters {
		list = append(list, fmt.Sprintf("%d@%s:%v", v.ID, v.Controllers, record.UUID{0: 7, 15: byte(v.ID)}))
	}
	return []string{"--initial-controllers", strings.Join(list, ",")}
}

// brokers are the members that clients talk to.
func (c *cluster) brokers() []*member {
	return slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return !m.serves("broker") })
}

func (c *cluster) bootstrap() (out []string) {
	for _, m := range c.brokers() {
		out = append(out, m.Clients)
	}
	return out
}

// connect makes a client of a user.
func (c *cluster) connect(as user, opts ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(slices.Concat(opts, []kgo.Opt{kgo.SeedBrokers(c.bootstrap()...)}, c.guard.login(as))...)
}

// create makes a topic, once three brokers are there to hold it.
func (c *cluster) create(ctx context.Context, name string, partitions int32) error {
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	for {
		made, err := kadm.NewClient(c.client).CreateTopic(ctx, partitions, 3, nil, name)
		if err == nil && made.Err == nil {
			return c.awaitInSync(ctx)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("topic %s cannot be made: %w", name, errors.Join(err, made.Err))
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (c *cluster) end() {
	if c.client != nil {
		c.client.Close()
	}
	for _, m := range c.members {
		if m.Running() {
			_ = m.Kill()
		}
	}
}
