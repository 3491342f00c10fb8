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
	"odradek/internal/testcluster"
)

// quorum is a cluster of three brokers whose controllers come and go: see scripts/e2e voters-check.
type quorum struct {
	*cluster
	all    map[int]*member // by node.id: whoever may run. The members of the cluster are those that do
	ledger *ledger
}

// firstBroker is the number of the first broker; controllers have those from 0 to 5.
const firstBroker = 100

// stories are what may happen to a quorum.
var stories = map[string]func(*quorum, context.Context) error{
	"ours":          func(q *quorum, ctx context.Context) error { return q.grows(ctx) },
	"kafka-first":   func(q *quorum, ctx context.Context) error { return q.grows(ctx, 1, 4, firstBroker) },
	"ours-first":    func(q *quorum, ctx context.Context) error { return q.grows(ctx, 2, 5, firstBroker) },
	"formats":       (*quorum).formats,
	"static":        func(q *quorum, ctx context.Context) error { return q.raised(ctx) },
	"static-mix":    func(q *quorum, ctx context.Context) error { return q.raised(ctx, 3) },
	"lost-majority": (*quorum).losesMajority,
	"elections":     (*quorum).elects,
	"kubernetes":    func(q *quorum, ctx context.Context) error { return q.scales(ctx, false) },
	"lost-volume":   func(q *quorum, ctx context.Context) error { return q.scales(ctx, true) },
}

// tell has a story happen, and checks what is left of the load.
func tell(ctx context.Context, p plan) error {
	story, ok := stories[p.story]
	if !ok {
		return fmt.Errorf("there is no story %q: scripts/e2e voters-check names them", p.story)
	}
	q := &quorum{cluster: &cluster{plan: p}, all: map[int]*member{}}
	defer q.end()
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
		m.ours, q.all[place.ID] = true, m
	}
	if err := story(q, ctx); err != nil {
		return err
	}
	return q.judge(ctx)
}

// judge ends the load. All that was acknowledged is there, and no node has complained.
func (q *quorum) judge(ctx context.Context) error {
	if err := q.ledger.stop(); err != nil {
		return err
	}
	if err := q.ledger.check(ctx, q.cluster); err != nil {
		return err
	}
	ran := &cluster{}
	for _, m := range q.all { // any order: one is enough
		ran.members = append(ran.members, m)
	}
	return ran.complaints()
}

func (q *quorum) data(id int) string { return filepath.Join(q.dir, fmt.Sprint("n", id), "data") }

// configure writes the server.properties of all nodes. Those that are named are Apache Kafka.
func (q *quorum) configure(finds string, kafkas ...int) error {
	for id, m := range q.all { // any order: each by itself
		m.ours, m.Properties = !slices.Contains(kafkas, id), filepath.Join(q.dir, fmt.Sprintf("n%d.properties", id))
		lines := slices.Concat(plainListeners(m), []string{"process.roles=" + m.roles, fmt.Sprint("node.id=", id),
			"controller.listener.names=CONTROLLER", "log.dirs=" + q.data(id), "min.insync.replicas=2", finds, ""})
		if err := os.WriteFile(m.Properties, []byte(strings.Join(lines, "\n")), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// servers is the line by which nodes find a dynamic quorum.
func (q *quorum) servers(ids ...int) string {
	var list []string
	for _, id := range ids {
		list = append(list, q.all[id].Controllers)
	}
	return "controller.quorum.bootstrap.servers=" + strings.Join(list, ",")
}

// java runs a tool of Kafka's, and returns what it prints.
func (q *quorum) java(class string, args ...string) (string, error) {
	out, err := brokers.Java(q.classpath, class, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", class, strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

// storage formats the directory of a node with kafka-storage.
func (q *quorum) storage(id int, how ...string) error {
	_, err := q.java("kafka.tools.StorageTool", append([]string{"format", "--cluster-id",
		testcluster.ClusterID, "--config", q.all[id].Properties}, how...)...)
	return err
}

// start starts a node of either make. how is for a directory that is new: flags of serve, or of
// kafka-storage format.
func (q *quorum) start(id int, how ...string) error {
	m := q.all[id]
	if m.ours {
		return q.run(m, append([]string{"--cluster-id", testcluster.ClusterID}, how...)...)
	}
	if _, err := os.Stat(q.data(id)); err != nil {
		config, _ := os.ReadFile(m.Properties)
		if len(how) == 0 && m.roles == "controller" && !strings.Contains(string(config), "quorum.voters") {
			how = []string{"--no-initial-controllers"}
		}
		if err := q.storage(id, how...); err != nil {
			return err
		}
	}
	return q.run(m)
}

func (q *quorum) run(m *member, flags ...string) error {
	q.members = append(q.members, m)
	return q.launch(m, flags...)
}

// gone returns a node that is about to end.
func (q *quorum) gone(id int) *member {
	q.members = slices.DeleteFunc(q.members, func(m *member) bool { return m.ID == id })
	return q.all[id]
}

// loseDisk kills a node, and takes its directory away.
func (q *quorum) loseDisk(id int) error {
	return errors.Join(q.gone(id).Kill(), os.RemoveAll(q.data(id)))
}

// startBrokers starts them, and the load.
func (q *quorum) startBrokers(ctx context.Context) error {
	for id := firstBroker; id < firstBroker+3; id++ {
		if err := q.start(id); err != nil {
			return err
		}
	}
	return q.load(ctx)
}

func (q *quorum) load(ctx context.Context) (err error) {
	q.client, err = q.connect(administrator, kgo.MetadataMinAge(10*time.Millisecond), kgo.MetadataMaxAge(time.Second))
	if err == nil {
		err = q.create(ctx, topic, partitions)
	}
	if err == nil {
		err = q.grant(ctx)
	}
	if err == nil {
		q.ledger, err = startLedger(ctx, q.cluster)
	}
	return err
}

// odradek runs a command of ours through a broker.
func (q *quorum) odradek(args ...string) error {
	line := append(args, "--bootstrap", q.all[firstBroker+1].Clients, "--timeout", "90s")
	if out, err := exec.Command(q.binary, line...).CombinedOutput(); err != nil {
		return fmt.Errorf("odradek %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

const quorumTool = "org.apache.kafka.tools.MetadataQuorumCommand"

// What the leader says of the quorum, and of each replica.
type (
	description  = kmsg.DescribeQuorumResponseTopicPartition
	replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState
)

// describe asks who leads, who votes and who follows.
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

// await waits until the leader describes the quorum so.
func (q *quorum) await(ctx context.Context, what string,
	is func(*description) bool) (*description, error) {
	for until := time.Now().Add(healTime); ; time.Sleep(100 * time.Millisecond) {
		p, err := q.describe(ctx)
		if err == nil && is(p) {
			return p, nil
		}
		for _, m := range q.members {
			if !m.Running() {
				return nil, fmt.Errorf("%s has ended\n%s", m.Name, m.Tail())
			}
		}
		if ctx.Err() != nil || time.Now().After(until) {
			return nil, fmt.Errorf("it does not come to pass that %s: %+v, %v", what, p, err)
		}
	}
}

// directory is the id of the one that a node has now.
func (q *quorum) directory(id int) string {
	text, _ := os.ReadFile(filepath.Join(q.data(id), "meta.properties"))
	_, rest, _ := strings.Cut(string(text), "directory.id=")
	line, _, _ := strings.Cut(rest, "\n")
	return line
}

// has reports whether a replica is a node with the directory that it has now, or a static voter.
func (q *quorum) has(id int, r replicaState) bool {
	directory := record.UUID(r.ReplicaDirectoryID)
	return int(r.ReplicaID) == id && (directory.IsZero() || directory.String() == q.directory(id))
}

// voters waits until these are the voters, one of them leads, and all goes on: records are
// acknowledged, and topics are made, changed and deleted through each broker.
func (q *quorum) voters(ctx context.Context, after string, ids ...int) (leader int, err error) {
	p, err := q.await(ctx, fmt.Sprintf("after %q the voters are %v", after, ids),
		func(p *description) bool {
			lacks := func(id int) bool {
				return !slices.ContainsFunc(p.CurrentVoters,
					func(r replicaState) bool { return q.has(id, r) })
			}
			return len(p.CurrentVoters) == len(ids) && !slices.ContainsFunc(ids, lacks) &&
				slices.Contains(ids, int(p.LeaderID))
		})
	if err != nil {
		return 0, err
	}
	bounded, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	if err := q.awaitInSync(bounded); err != nil {
		return 0, fmt.Errorf("after %q: %w", after, err)
	}
	if err := errors.Join(q.ledger.goesOn(bounded), q.administrate(ctx)); err != nil {
		return 0, fmt.Errorf("after %q: %w", after, err)
	}
	leader = int(p.LeaderID)
	fmt.Printf("%-62s voters %v, led by %d (%s)\n", after, ids, leader, q.all[leader].make())
	return leader, nil
}

// add makes a controller that runs a voter: by Kafka's tool, or by ours.
func (q *quorum) add(ctx context.Context, id int, kafkas bool) error {
	p, err := q.await(ctx, fmt.Sprintf("node %d has caught up", id), func(p *description) bool {
		return !kafkas || slices.ContainsFunc(p.Observers, func(r replicaState) bool {
			return q.has(id, r) && r.LastCaughtUpTimestamp > 0
		})
	})
	switch {
	case err != nil:
	case kafkas:
		_, err = q.java(quorumTool, "--command-config", q.all[id].Properties, "--bootstrap-server",
			q.all[firstBroker].Clients, "add-controller")
	case q.all[int(p.LeaderID)].ours:
		err = q.odradek("quorum", "add", strconv.Itoa(id))
	default:
		err = q.odradek("quorum", "add", strconv.Itoa(id), "--address", q.all[id].Controllers)
	}
	return err
}

// removeByKafka removes a voter with Kafka's tool, which asks a controller.
func (q *quorum) removeByKafka(id int, directory string, at int) error {
	_, err := q.java(quorumTool, "--bootstrap-controller", q.all[at].Controllers, "remove-controller",
		"--controller-id", strconv.Itoa(id), "--controller-directory-id", directory)
	return err
}
