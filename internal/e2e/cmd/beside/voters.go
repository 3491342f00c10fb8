package beside

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

// quorum is a cluster of three brokers whose controllers are added and removed. See scripts/e2e voters-check.
type quorum struct {
	*cluster
	nodesByID map[int]*member // every node by node.id; cluster.members has those that are running
	ledger    *ledger
}

// firstBroker is the ID of the first broker. Controllers have the IDs 0 to 5.
const firstBroker = 100

// scenarios are the voter changes that can be tested, by name.
var scenarios = map[string]func(*quorum, context.Context) error{
	"ours":          func(q *quorum, ctx context.Context) error { return q.growAndShrink(ctx) },
	"kafka-first":   func(q *quorum, ctx context.Context) error { return q.growAndShrink(ctx, 1, 4, firstBroker) },
	"ours-first":    func(q *quorum, ctx context.Context) error { return q.growAndShrink(ctx, 2, 5, firstBroker) },
	"formats":       (*quorum).testCrossFormatting,
	"static":        func(q *quorum, ctx context.Context) error { return q.upgradeStaticQuorum(ctx) },
	"static-mix":    func(q *quorum, ctx context.Context) error { return q.upgradeStaticQuorum(ctx, 3) },
	"lost-majority": (*quorum).recoverLostMajority,
	"elections":     (*quorum).measureElections,
	"kubernetes":    func(q *quorum, ctx context.Context) error { return q.scaleControllers(ctx, false) },
	"lost-volume":   func(q *quorum, ctx context.Context) error { return q.scaleControllers(ctx, true) },
}

// runOnQuorum runs a scenario under load, and then verifies the data.
func runOnQuorum(ctx context.Context, p plan) error {
	scenario, ok := scenarios[p.scenario]
	if !ok {
		return fmt.Errorf("unknown scenario %q: scripts/e2e voters-check lists them", p.scenario)
	}
	q := &quorum{cluster: &cluster{plan: p}, nodesByID: map[int]*member{}}
	defer q.killAll()
	places, err := testcluster.Places(9)
	if err != nil {
		return err
	}
	for i, place := range places {
		roles := "controller"
		if place.ID = i; i > 5 {
			place.ID, roles = firstBroker+i-6, "broker"
		}
		m, err := q.newMember(place, roles)
		if err != nil {
			return err
		}
		m.isOdradek, q.nodesByID[place.ID] = true, m
	}
	if err := scenario(q, ctx); err != nil {
		return err
	}
	return q.verify(ctx)
}

// verify stops the load, and checks that all acknowledged records are present and that no node logged a fatal error.
func (q *quorum) verify(ctx context.Context) error {
	if err := q.ledger.stop(); err != nil {
		return err
	}
	if err := q.ledger.check(ctx, q.cluster); err != nil {
		return err
	}
	ran := &cluster{}
	for _, m := range q.nodesByID { // any order: one error is enough
		ran.members = append(ran.members, m)
	}
	return ran.checkLogs()
}

func (q *quorum) dataDir(id int) string { return filepath.Join(q.dir, fmt.Sprint("n", id), "data") }

// configure writes the server.properties of all nodes. The nodes in kafkaIDs run Apache Kafka.
func (q *quorum) configure(quorumProperty string, kafkaIDs ...int) error {
	for id, m := range q.nodesByID { // any order: independent
		m.isOdradek, m.Properties = !slices.Contains(kafkaIDs, id),
			filepath.Join(q.dir, fmt.Sprintf("n%d.properties", id))
		lines := slices.Concat(plainListeners(m), []string{"process.roles=" + m.roles, fmt.Sprint("node.id=", id),
			"controller.listener.names=CONTROLLER", "log.dirs=" + q.dataDir(id), "min.insync.replicas=2",
			quorumProperty,
			""})
		if err := os.WriteFile(m.Properties, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// bootstrapServersProperty returns the controller.quorum.bootstrap.servers property for the given nodes.
func (q *quorum) bootstrapServersProperty(ids ...int) string {
	var list []string
	for _, id := range ids {
		list = append(list, q.nodesByID[id].Controllers)
	}
	return "controller.quorum.bootstrap.servers=" + strings.Join(list, ",")
}

// java runs one of Kafka's tools, and returns its output.
func (q *quorum) java(class string, args ...string) (string, error) {
	out, err := brokers.Java(q.classpath, class, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", class, strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

// formatWithKafka formats the directory of a node with kafka-storage.
func (q *quorum) formatWithKafka(id int, formatFlags ...string) error {
	_, err := q.java("kafka.tools.StorageTool", append([]string{"format", "--cluster-id",
		testcluster.ClusterID, "--config", q.nodesByID[id].Properties}, formatFlags...)...)
	return err
}

// start starts a node. formatFlags are used to format a new directory, and are passed to odradek serve or kafka-storage
// format.
func (q *quorum) start(id int, formatFlags ...string) error {
	m := q.nodesByID[id]
	if m.isOdradek {
		return q.run(m, append([]string{"--cluster-id", testcluster.ClusterID}, formatFlags...)...)
	}
	if _, err := os.Stat(q.dataDir(id)); err != nil {
		config, _ := os.ReadFile(m.Properties)
		if len(formatFlags) == 0 && m.roles == "controller" && !strings.Contains(string(config), "quorum.voters") {
			formatFlags = []string{"--no-initial-controllers"}
		}
		if err := q.formatWithKafka(id, formatFlags...); err != nil {
			return err
		}
	}
	return q.run(m)
}

func (q *quorum) run(m *member, flags ...string) error {
	q.members = append(q.members, m)
	return q.launch(m, flags...)
}

// removeMember removes a node from the running members, and returns it so that the caller can stop it.
func (q *quorum) removeMember(id int) *member {
	q.members = slices.DeleteFunc(q.members, func(m *member) bool { return m.ID == id })
	return q.nodesByID[id]
}

// loseDisk kills a node and deletes its data directory.
func (q *quorum) loseDisk(id int) error {
	return errors.Join(q.removeMember(id).Kill(), os.RemoveAll(q.dataDir(id)))
}

// startBrokers starts the brokers and the load.
func (q *quorum) startBrokers(ctx context.Context) error {
	for id := firstBroker; id < firstBroker+3; id++ {
		if err := q.start(id); err != nil {
			return err
		}
	}
	return q.startLoad(ctx)
}

func (q *quorum) startLoad(ctx context.Context) (err error) {
	q.client, err = q.connect(administrator, kgo.MetadataMinAge(10*time.Millisecond), kgo.MetadataMaxAge(time.Second))
	if err == nil {
		err = q.createTopicAndWait(ctx, topic, partitions)
	}
	if err == nil {
		err = q.grant(ctx)
	}
	if err == nil {
		q.ledger, err = startLedger(ctx, q.cluster)
	}
	return err
}

// odradek runs an odradek command against a broker.
func (q *quorum) odradek(args ...string) error {
	line := append(args, "--bootstrap", q.nodesByID[firstBroker+1].Clients, "--timeout", "90s")
	if out, err := exec.Command(q.binary, line...).CombinedOutput(); err != nil {
		return fmt.Errorf("odradek %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

const quorumTool = "org.apache.kafka.tools.MetadataQuorumCommand"

// The parts of a DescribeQuorum response.
type (
	description  = kmsg.DescribeQuorumResponseTopicPartition
	replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState
)

// describe returns the quorum's leader, voters and observers.
func (q *quorum) describe(ctx context.Context) (*description, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	resp, err := req.RequestWith(ctx, q.client)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, err
	}
	return &resp.Topics[0].Partitions[0], kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

// await polls the quorum's description until cond is true.
func (q *quorum) await(ctx context.Context, what string,
	cond func(*description) bool) (*description, error) {
	for until := time.Now().Add(recoveryTimeout); ; time.Sleep(100 * time.Millisecond) {
		p, err := q.describe(ctx)
		if err == nil && cond(p) {
			return p, nil
		}
		for _, m := range q.members {
			if !m.Running() {
				return nil, fmt.Errorf("%s has exited\n%s", m.Name, m.Tail())
			}
		}
		if ctx.Err() != nil || time.Now().After(until) {
			return nil, fmt.Errorf("timed out waiting until %s: %+v, %v", what, p, err)
		}
	}
}

// directoryID returns a node's current directory ID.
func (q *quorum) directoryID(id int) string {
	text, _ := os.ReadFile(filepath.Join(q.dataDir(id), "meta.properties"))
	_, rest, _ := strings.Cut(string(text), "directory.id=")
	line, _, _ := strings.Cut(rest, "\n")
	return line
}

// isReplicaOf reports whether r is the given node with its current directory ID, or with none as in a static quorum.
func (q *quorum) isReplicaOf(id int, r replicaState) bool {
	directory := record.UUID(r.ReplicaDirectoryID)
	return int(r.ReplicaID) == id && (directory.IsZero() || directory.String() == q.directoryID(id))
}

// awaitVoters waits until exactly the given nodes are voters and one of them leads. It then checks that writes are
// acknowledged and that admin requests work through each broker.
func (q *quorum) awaitVoters(ctx context.Context, after string, ids ...int) (leader int, err error) {
	p, err := q.await(ctx, fmt.Sprintf("after %q the voters are %v", after, ids),
		func(p *description) bool {
			absent := func(id int) bool {
				return !slices.ContainsFunc(p.CurrentVoters,
					func(r replicaState) bool { return q.isReplicaOf(id, r) })
			}
			return len(p.CurrentVoters) == len(ids) && !slices.ContainsFunc(ids, absent) &&
				slices.Contains(ids, int(p.LeaderID))
		})
	if err != nil {
		return 0, err
	}
	bounded, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	if err := q.awaitInSync(bounded); err != nil {
		return 0, fmt.Errorf("after %q: %w", after, err)
	}
	if err := errors.Join(q.ledger.awaitProgress(bounded), q.checkAdminRequests(ctx)); err != nil {
		return 0, fmt.Errorf("after %q: %w", after, err)
	}
	leader = int(p.LeaderID)
	fmt.Printf("%-62s voters %v, led by %d (%s)\n", after, ids, leader, q.nodesByID[leader].implementation())
	return leader, nil
}

// addVoter promotes a running controller to a voter, with Kafka's tool or with odradek quorum add.
func (q *quorum) addVoter(ctx context.Context, id int, kafkaIDs bool) error {
	p, err := q.await(ctx, fmt.Sprintf("node %d has caught up", id), func(p *description) bool {
		return !kafkaIDs || slices.ContainsFunc(p.Observers, func(r replicaState) bool {
			return q.isReplicaOf(id, r) && r.LastCaughtUpTimestamp > 0
		})
	})
	switch {
	case err != nil:
	case kafkaIDs:
		_, err = q.java(quorumTool, "--command-config", q.nodesByID[id].Properties, "--bootstrap-server",
			q.nodesByID[firstBroker].Clients, "add-controller")
	case q.nodesByID[int(p.LeaderID)].isOdradek:
		err = q.odradek("quorum", "add", strconv.Itoa(id))
	default:
		err = q.odradek("quorum", "add", strconv.Itoa(id), "--address", q.nodesByID[id].Controllers)
	}
	return err
}

// awaitLeaderOtherThan must precede Kafka's tool after a node has stopped. If the tool connects to a controller during
// an election, it does not ask for the leader again.
func (q *quorum) awaitLeaderOtherThan(ctx context.Context, id int) error {
	_, err := q.await(ctx, fmt.Sprintf("a node other than %d leads", id),
		func(p *description) bool { return p.LeaderID >= 0 && int(p.LeaderID) != id })
	return err
}

// removeWithKafkaTool removes a voter with Kafka's tool, which connects to a controller.
func (q *quorum) removeWithKafkaTool(id int, directory string, at int) error {
	_, err := q.java(quorumTool, "--bootstrap-controller", q.nodesByID[at].Controllers, "remove-controller",
		"--controller-id", strconv.Itoa(id), "--controller-directory-id", directory)
	return err
}
