package sim

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// kafkaCluster describes a cluster that was migrated from Apache Kafka 3.6, with five controllers and six separate
// brokers.
func kafkaCluster() *scenario.Rehearsal {
	return &scenario.Rehearsal{
		Nodes: slices.Concat(slices.Repeat([]scenario.Roles{{Voter: true}}, 5),
			slices.Repeat([]scenario.Roles{{Broker: true}}, 6)),
		Dirs: 1,
		Levels: []scenario.Level{{Name: image.MetadataVersion, From: 14, To: 30},
			{Name: image.EligibleLeaders, From: 0, To: 1},
			{Name: image.TransactionVersion, From: 0, To: 2}},
		Settings: map[string]string{"offsets.topic.replication.factor": "5", "auto.leader.rebalance.enable": "false"},
		Topics: []scenario.RehearsedTopic{{Name: "orders", Partitions: 50, Replicas: 3, Configs: map[string]string{
			"min.insync.replicas": "2", "flush.messages": "1000", "compression.type": "zstd",
			"cleanup.policy": "compact"}}},
	}
}

func TestScenariosResembleTheCluster(t *testing.T) {
	for seed := range uint64(100) {
		o := scenario.Draw(seed, scenario.Profile{Name: scenario.Rehearse, Rate: scenario.Usual, Own: kafkaCluster()})
		if o.VoterCount() != scenario.RehearsedVoters || o.BrokerCount() != scenario.RehearsedBrokers ||
			len(o.Upgrade.Installs) != len(o.Nodes) {
			t.Fatalf("seed %d: nodes %+v, restarts %+v", seed, o.Nodes, o.Upgrade.Installs)
		}
		for _, kv := range []contract.KeyValue{{Key: "offsets.topic.replication.factor", Value: "4"},
			{Key: "auto.leader.rebalance.enable", Value: "false"}} {
			if !slices.Contains(o.Node, kv) {
				t.Fatalf("seed %d: %v is not among %v", seed, kv, o.Node)
			}
		}
		topic := o.Topics[0]
		if topic.StandsFor != "orders" || topic.Compression != "zstd" || o.Eligible || !o.Upgrade.Finalizes {
			t.Fatalf("seed %d: %s", seed, strings.Join(o.Lines(), "\n"))
		}
		if o.Txns.Version == 0 &&
			(topic.Replicas != 3 || topic.MinInsync != 2 || topic.Durable() || o.Clients[0].Keeps == 0) {
			t.Fatalf("seed %d: %+v, and the compacted-topic client does %d operations", seed, topic, o.Clients[0].Keeps)
		}
	}
}

// Nodes start with the cluster's feature levels and end with the requested ones.
func TestRehearsalRaisesTheClustersLevels(t *testing.T) {
	o := scenario.Draw(1, scenario.Profile{Name: scenario.Rehearse, Rate: scenario.Usual, Own: kafkaCluster()})
	r := Run(cluster.Config{Options: o})
	if r.Outcome != cluster.OK {
		t.Fatalf("%s: %s", r.Oracle, r.Found)
	}
	r.wants(t, []mark.Mark{mark.LevelRaised}, nil)
	if first := o.FirstLevels(); len(first) != 1 || first[0].From != 14 {
		t.Errorf("disks are formatted with %+v", first)
	}
}

// oldRelease supports metadata.version only up to 13.
type oldRelease struct{ sameRelease }

func (oldRelease) Runs(_ string, level int16) bool { return level <= 13 }

func TestReleaseTakesPartIfItRunsTheLevels(t *testing.T) {
	for release, takesPart := range map[scenario.Release]bool{sameRelease{}: true, oldRelease{}: false} {
		o := scenario.Draw(0, scenario.Profile{Name: scenario.Rehearse, Rate: scenario.Usual, Own: kafkaCluster(),
			Release: release})
		if (o.Profile.Release != nil) != takesPart {
			t.Errorf("%T: the scenario uses release %v", release, o.Profile.Release)
		}
	}
}

func TestInvalidRehearsals(t *testing.T) {
	for want, invalidate := range map[string]func(*scenario.Rehearsal){
		"one voter and one broker":     func(r *scenario.Rehearsal) { r.Nodes = r.Nodes[:5] },
		"directories: must be":         func(r *scenario.Rehearsal) { r.Dirs = 0 },
		"topics: at least one":         func(r *scenario.Rehearsal) { r.Topics = nil },
		"partitions and replicas":      func(r *scenario.Rehearsal) { r.Topics[0].Replicas = 0 },
		"compression.type":             func(r *scenario.Rehearsal) { r.Topics[0].Configs["compression.type"] = "rar" },
		"settings: a rehearsal does":   func(r *scenario.Rehearsal) { r.Settings["node.id"] = "1" },
		"cannot lower the level":       func(r *scenario.Rehearsal) { r.Levels[0].To = 13 },
		"supports the levels 7-":       func(r *scenario.Rehearsal) { r.Levels[0].To = 99 },
		"requires metadata.version 23": func(r *scenario.Rehearsal) { r.Levels[0].To = 22 },
		`"kraft.version" is unknown`:   func(r *scenario.Rehearsal) { r.Levels[1].Name = image.KRaftFeature },
	} {
		r := kafkaCluster()
		if err := r.Check(); err != nil {
			t.Fatal(err)
		}
		if invalidate(r); r.Check() == nil || !strings.Contains(r.Check().Error(), want) {
			t.Errorf("%v, want %q", r.Check(), want)
		}
	}
}
