package beside

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

// ShareCommand is scripts/e2e share-migration.
var ShareCommand = harness.Command{
	Name:    "share-migration",
	Usage:   "BINARY directory|release [-short]",
	Summary: "Move share groups between Apache Kafka, Odradek and an earlier release",
	Help: `directory  Kafka and BINARY take turns on one data directory, after graceful shutdowns and after
           kills. Delivery counts, acknowledgements, lag and dead letters must carry over, also
           with the group configs that only Odradek has.
release    Upgrades and rolls back a cluster of the last release without share groups. That release
           must never be part of a cluster that uses them.

For a mixed cluster, see beside-kafka -share.

Exit code 1: a check failed.
Exit code 3: Kafka's jars or the commit of the release are not available.`,
	Run:           shareCommand,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

// releaseWithoutShares is a release that advertises share.version but does not implement share groups.
const releaseWithoutShares = "cc21c4b2"

func shareCommand(ctx context.Context, env *harness.Env) error {
	short := env.Flags.Bool("short", false, "move the directory to Odradek and back only once")
	binary, args, err := env.ParseBinary(1, 1)
	if err != nil {
		return err
	}
	switch args[0] {
	case "directory":
		classpath, err := env.Classpath(ctx)
		if err != nil {
			return err
		}
		return moveShareDirectory(ctx, plan{binary: binary, nodeClasspath: classpath, dir: env.Dir}, *short)
	case "release":
		released := filepath.Join(env.Dir, "released")
		source, err := env.Extract(ctx, releaseWithoutShares)
		if err == nil {
			err = env.Build(ctx, source, released)
		}
		if err != nil {
			return err
		}
		return upgradeToShares(ctx, released, binary, env.Dir)
	}
	return harness.Usagef("unknown check %q; expected directory or release", args[0])
}

// A phase is a named sequence of steps. Its name is printed when all steps have passed.
type phase struct {
	name string
	run  []func() error
}

func newPhase(name string, run ...func() error) phase { return phase{name, run} }

func runPhases(list ...phase) error {
	for _, s := range list {
		for _, run := range s.run {
			if err := run(); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		fmt.Println("ok:", s.name)
	}
	return nil
}

func moveShareDirectory(ctx context.Context, p plan, short bool) error {
	c := &cluster{plan: p}
	defer c.killAll()
	places, err := testcluster.Places(1)
	if err != nil {
		return err
	}
	m, err := c.newMember(places[0], "broker,controller")
	if err != nil {
		return err
	}
	if m.Properties, err = testcluster.FormatKafka(c.kafkaCommand, c.dir, places[0], nil,
		shareSettings(1)...); err != nil {
		return err
	}
	c.members = []*member{m}
	q := &queues{bootstrap: c.bootstrap()}
	start := func(ours bool) error {
		if m.isOdradek = ours; c.launch(m) != nil {
			return fmt.Errorf("%s does not start", m.implementation())
		}
		return m.Await(ctx, recoveryTimeout, func(ctx context.Context) bool {
			return q.withClient(ctx, func(ctx context.Context, c *clientlib.Client) error {
				_, err := c.Admin().Features(ctx)
				return err
			}) == nil
		})
	}
	kafka, odradek := func() error { return start(false) }, func() error { return start(true) }
	stop, round := func() error { return m.Stop(time.Minute) }, func() error { return q.runRound(ctx) }
	extend := func() error { return q.setOdradekOnlyConfigs(ctx) }
	reconfigure := func() error { return q.configure(ctx, shareGroups, config.ShareDeliveryLimit, "7") }
	list := []phase{
		newPhase("Kafka creates the share groups", kafka, func() error { return q.create(ctx, 1) }, round, round),
		newPhase("Odradek continues them and sets its own group configs", stop, odradek, round, extend, round),
		newPhase("Kafka continues them and changes their configs", stop, kafka, round, reconfigure, c.checkLogs),
		newPhase("Odradek continues them after Kafka was killed", m.Kill, odradek, extend, round),
		newPhase("Kafka continues them after Odradek was killed", func() error { return c.killAndRecover(ctx, m) },
			kafka, round, c.checkLogs),
	}
	if short {
		list = list[:3]
	}
	return runPhases(list...)
}

// upgradeToShares upgrades a cluster from a release without share groups, and rolls it back. Only node 1 is a
// controller, so the controller can learn which release broker 3 runs only from the marker in the broker's
// registration.
func upgradeToShares(ctx context.Context, released, current, dir string) error {
	nodes, err := testcluster.Processes(released, testcluster.Config{Nodes: 3, Voters: []int{1}, Dir: dir,
		Settings: append(shareSettings(3), "offsets.topic.num.partitions=3")})
	if err != nil {
		return err
	}
	defer nodes.Kill()
	q, last := &queues{bootstrap: []string{nodes[0].Clients}}, nodes[2]
	restart := func(id int, binary string) func() error {
		return func() error {
			nodes[id-1].Binary = binary
			return errors.Join(nodes[id-1].Stop(time.Minute), nodes[id-1:id].Start(ctx, recoveryTimeout))
		}
	}
	level := func(n int16) func() error { return func() error { return setShareVersion(ctx, q, n) } }
	blocked := func(try func() error) func() error {
		return func() error {
			if err := try(); err == nil || !strings.Contains(err.Error(), "Broker 3 runs an Odradek release") {
				return fmt.Errorf("want an error that names broker 3, got: %v", err)
			}
			return nil
		}
	}
	rejected := func() error {
		last.Binary = released
		return errors.Join(last.Stop(time.Minute), last.Start(),
			last.Await(ctx, recoveryTimeout, func(context.Context) bool {
				return strings.Contains(last.Said(), "UNSUPPORTED_VERSION")
			}), last.Kill())
	}
	firstUse := func() error { // at least one of the groups has an upgraded coordinator
		return q.withClient(ctx, func(ctx context.Context, c *clientlib.Client) (all error) {
			start := clientlib.ShareOffset{TopicPartition: clientlib.TopicPartition{Topic: jobsTopic}}
			for _, group := range shareGroups {
				err := c.Admin().AlterShareOffsets(ctx, group, start)
				if all = errors.Join(all, err); err == nil {
					return nil
				}
			}
			return all
		})
	}
	round := func() error { return q.runRound(ctx) }
	return runPhases(
		newPhase("the release starts a cluster", func() error { return nodes.Start(ctx, recoveryTimeout) }),
		newPhase("share.version cannot be raised while broker 3 runs the release", restart(1, current),
			restart(2, current), blocked(level(2))),
		newPhase("it can be raised after the upgrade", restart(3, current), level(2),
			func() error { return q.create(ctx, 3) }),
		newPhase("broker 3 can roll back before the first use, which it then blocks", restart(3, released),
			blocked(firstUse)),
		newPhase("share groups work after its upgrade", restart(3, current), round),
		newPhase("the controller now rejects the release, and share groups continue", rejected, round),
		newPhase("all nodes can roll back at share.version 0", level(0), restart(3, released), restart(2, released),
			restart(1, released)),
		newPhase("the share groups continue after another upgrade", restart(1, current), restart(2, current),
			restart(3, current), level(2), round))
}

// setShareVersion changes the level and waits until all brokers know it.
func setShareVersion(ctx context.Context, q *queues, level int16) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(q.bootstrap...))
	if err != nil {
		return err
	}
	defer client.Close()
	const upgrade, safeDowngrade = 1, 2
	u := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: image.ShareVersion, MaxVersionLevel: level}
	if u.UpgradeType = upgrade; level == 0 {
		u.UpgradeType = safeDowngrade
	}
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.FeatureUpdates = append(req.FeatureUpdates, u)
	resp, err := req.RequestWith(ctx, client.Broker(1))
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return fmt.Errorf("%w: %s", err, *cmp.Or(resp.ErrorMessage, new(string)))
	}
	return eventually(ctx, func() error {
		for id := 1; id <= 3 && level > 0; id++ {
			ask := &kmsg.ApiVersionsRequest{ClientSoftwareName: "e2e", ClientSoftwareVersion: "1", NodeID: -1}
			has, err := ask.RequestWith(ctx, client.Broker(id))
			if err != nil || !slices.ContainsFunc(has.FinalizedFeatures,
				func(f kmsg.ApiVersionsResponseFinalizedFeature) bool { return f.Name == image.ShareVersion }) {
				return errors.Join(err, fmt.Errorf("broker %d does not report %s", id, image.ShareVersion))
			}
		}
		return nil
	})
}
