package beside

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/internal/testkit/testcluster"
)

// step is an action on a quorum, and the voters expected afterwards.
type step struct {
	what   string
	do     func() error
	voters []int
}

// runSteps runs the steps in order, and stores the leader after each one in leader.
func (q *quorum) runSteps(ctx context.Context, leader *int, steps ...step) (err error) {
	for _, s := range steps {
		if err := s.do(); err != nil {
			return fmt.Errorf("%s: %w", s.what, err)
		}
		if *leader, err = q.awaitVoters(ctx, s.what, s.voters...); err != nil {
			return err
		}
	}
	return nil
}

// sequence returns a function that calls the given functions in order until one fails.
func sequence(all ...func() error) func() error {
	return func() error {
		for _, do := range all {
			if err := do(); err != nil {
				return err
			}
		}
		return nil
	}
}

func (q *quorum) startAction(id int, formatFlags ...string) func() error {
	return func() error { return q.start(id, formatFlags...) }
}

func (q *quorum) stopAction(id int) func() error {
	return func() error { return q.removeMember(id).Stop(time.Minute) }
}

func (q *quorum) commandAction(args ...string) func() error {
	return func() error { return q.odradek(args...) }
}

// joinAction returns an action that starts a controller and adds it as a voter.
func (q *quorum) joinAction(ctx context.Context, id int, byKafka bool) func() error {
	return sequence(q.startAction(id), func() error { return q.addVoter(ctx, id, byKafka) })
}

// killLeaderStep returns a step that kills the current leader and restarts it.
func (q *quorum) killLeaderStep(leader *int, voters ...int) step {
	return step{"the leader is killed, and starts again", func() error {
		return errors.Join(q.removeMember(*leader).Kill(), q.start(*leader))
	}, voters}
}

// growAndShrink grows the quorum from one voter to five, removes the first two voters, and replaces the disks of two
// others. It alternates between Kafka's tool and odradek quorum.
func (q *quorum) growAndShrink(ctx context.Context, kafkaIDs ...int) error {
	if err := q.configure(q.bootstrapServersProperty(1, 2, 3, 4, 5), kafkaIDs...); err != nil {
		return err
	}
	var leader int
	var lost string
	err := q.runSteps(ctx, &leader,
		step{"one node begins, with --standalone", sequence(q.startAction(1, "--standalone"),
			func() error { return q.startBrokers(ctx) }), []int{1}},
		step{"kafka-metadata-quorum add-controller", q.joinAction(ctx, 2, true), []int{1, 2}},
		step{"odradek quorum add 3", q.joinAction(ctx, 3, false), []int{1, 2, 3}},
		step{"kafka-metadata-quorum add-controller", q.joinAction(ctx, 4, true), []int{1, 2, 3, 4}},
		step{"odradek quorum add 5", q.joinAction(ctx, 5, false), []int{1, 2, 3, 4, 5}},
		step{"odradek quorum remove 1", sequence(q.commandAction("quorum", "remove", "1"), q.stopAction(1)),
			[]int{2, 3, 4, 5}},
		step{"kafka-metadata-quorum remove-controller", sequence(
			func() error { return q.removeWithKafkaTool(2, q.directoryID(2), 3) }, q.stopAction(2)), []int{3, 4, 5}},
		step{"a disk is lost: odradek quorum replace 3",
			sequence(func() error { return q.loseDisk(3) }, q.startAction(3),
				q.commandAction("quorum", "replace", "3")), []int{3, 4, 5}},
		step{"a disk is lost: remove-controller, add-controller", sequence(
			func() error { lost = q.directoryID(4); return q.loseDisk(4) },
			func() error { return q.awaitLeaderOtherThan(ctx, 4) },
			func() error { return q.removeWithKafkaTool(4, lost, 5) }, q.joinAction(ctx, 4, true)), []int{3, 4, 5}},
		q.killLeaderStep(&leader, 3, 4, 5),
		step{"a broker and the first node start again",
			sequence(q.stopAction(firstBroker+2), q.startAction(firstBroker+2),
				q.startAction(1, "--standalone")), []int{3, 4, 5}})
	if err != nil {
		return err
	}
	return q.checkKafkaTools(3, 4, 5)
}

// checkKafkaTools checks the description of the quorum that Kafka's tools print.
func (q *quorum) checkKafkaTools(voters ...int) error {
	at := q.nodesByID[firstBroker+1].Clients
	out, err := q.java(quorumTool, "--bootstrap-server", at, "describe", "--replication")
	if err != nil {
		return err
	}
	for _, id := range voters {
		if !regexp.MustCompile(fmt.Sprintf(`(?m)^%d\s+%s\s.*(Leader|Follower)`, id,
			q.directoryID(id))).MatchString(out) {
			return fmt.Errorf("describe --replication lacks voter %d with the directory %s:\n%s", id,
				q.directoryID(id), out)
		}
	}
	fmt.Print(out)
	out, err = q.java("org.apache.kafka.tools.FeatureCommand", "--bootstrap-server", at, "describe")
	if err == nil && !regexp.MustCompile(`kraft.version.*FinalizedVersionLevel: 1\b`).MatchString(out) {
		err = fmt.Errorf("kafka-features does not have kraft.version at 1:\n%s", out)
	}
	return err
}

// initialVotersFlag returns the flag that lists the first voters.
func (q *quorum) initialVotersFlag(ids ...int) []string {
	var places []testcluster.Place
	for _, id := range ids {
		places = append(places, q.nodesByID[id].Place)
	}
	return initialControllers(places)
}

// bootstrapStep returns the step in which several voters form a new quorum.
func (q *quorum) bootstrapStep(ctx context.Context, ids ...int) step {
	return step{"voters begin, with --initial-controllers", func() error {
		err := q.configure(q.bootstrapServersProperty(0, 1, 2, 3, 4, 5))
		for _, id := range ids {
			err = errors.Join(err, q.start(id, q.initialVotersFlag(ids...)...))
		}
		return errors.Join(err, q.startBrokers(ctx))
	}, ids}
}

// recoverLostMajority follows the manual's procedure for the loss of two disks out of three.
func (q *quorum) recoverLostMajority(ctx context.Context) error {
	return q.runSteps(ctx, new(int), q.bootstrapStep(ctx, 1, 2, 3),
		step{"two disks are lost: --initial-controllers, quorum replace", func() error {
			matches := regexp.MustCompile(`msg=voters voters=(\S+)`).FindAllStringSubmatch(q.nodesByID[3].Said(), -1)
			if len(matches) == 0 {
				return fmt.Errorf("node 3 has not logged the voters:\n%s", q.nodesByID[3].Tail())
			}
			return sequence(func() error { return errors.Join(q.loseDisk(1), q.loseDisk(2)) },
				q.startAction(1, "--initial-controllers", matches[len(matches)-1][1], "--accept-data-loss"),
				q.startAction(2),
				q.commandAction("quorum", "replace", "2"))()
		}, []int{1, 2, 3}})
}

// measureElections compares the election time of five voters before and after a voter change.
func (q *quorum) measureElections(ctx context.Context) error {
	var leader int
	var medians []time.Duration
	for _, s := range []step{q.bootstrapStep(ctx, 1, 2, 3, 4, 5), {"one voter is added, one removed",
		sequence(q.joinAction(ctx, 0, false), q.commandAction("quorum", "remove", "5"), q.stopAction(5)),
		[]int{0, 1, 2, 3, 4}}} {
		if err := q.runSteps(ctx, &leader, s); err != nil {
			return err
		}
		var took []time.Duration
		for range 15 {
			started, killed := time.Now(), leader
			if err := q.runSteps(ctx, &leader, step{"the leader is killed", func() error {
				err := q.removeMember(killed).Kill()
				_, none := q.await(ctx, "another one leads", func(p *description) bool {
					return int(p.LeaderID) != killed
				})
				took = append(took, time.Since(started))
				return errors.Join(err, none, q.start(killed))
			}, s.voters}); err != nil {
				return err
			}
		}
		slices.Sort(took)
		medians = append(medians, took[len(took)/2])
	}
	fmt.Printf("until a broker hears of the next leader, median of 15: %.2f s, after a change %.2f s, ratio %.2f\n",
		medians[0].Seconds(), medians[1].Seconds(), medians[1].Seconds()/medians[0].Seconds())
	return nil
}

// testCrossFormatting starts each implementation on directories that the other has formatted: one voter with
// --standalone, and three with --initial-controllers.
func (q *quorum) testCrossFormatting(ctx context.Context) error {
	several := q.initialVotersFlag(1, 2, 3)
	for i, c := range []struct {
		byKafka bool
		how     []string
		voters  []int
	}{{true, []string{"--standalone"}, []int{1}}, {false, []string{"--standalone"}, []int{1}},
		{true, several, []int{1, 2, 3}}, {false, several, []int{1, 2, 3}}} {
		if i > 0 {
			if err := errors.Join(q.verify(ctx), q.clear()); err != nil {
				return err
			}
		}
		if err := q.configure(q.bootstrapServersProperty(1, 2, 3)); err != nil {
			return err
		}
		what := "Kafka on odradek serve " + c.how[0]
		if c.byKafka {
			what = "ours on kafka-storage format " + c.how[0]
		}
		if err := q.runSteps(ctx, new(int), step{what, func() error {
			return sequence(func() error { return q.formatAndStart(ctx, c.byKafka, c.how, c.voters) },
				func() error { return q.startBrokers(ctx) })()
		}, c.voters}); err != nil {
			return err
		}
	}
	return nil
}

// formatAndStart formats directories with one implementation, and starts the other on them. Odradek formats while it
// starts, so its nodes run one at a time, which prevents an election.
func (q *quorum) formatAndStart(ctx context.Context, byKafka bool, formatFlags []string, ids []int) error {
	for _, id := range ids {
		m, err := q.nodesByID[id], error(nil)
		if byKafka {
			err = q.formatWithKafka(id, formatFlags...)
		} else if err = q.start(id, formatFlags...); err == nil {
			err = m.Await(ctx, recoveryTimeout, func(ctx context.Context) bool {
				_, missing := os.Stat(q.dataDir(id) + "/__cluster_metadata-0/quorum-state")
				return missing == nil && (len(ids) > 1 || m.Ready(ctx))
			})
			err = errors.Join(err, q.stopAction(id)())
		}
		if m.isOdradek = byKafka; err != nil {
			return err
		}
	}
	for _, id := range ids {
		if err := q.start(id); err != nil {
			return err
		}
	}
	return nil
}

// clear kills all nodes and deletes their data directories.
func (q *quorum) clear() (err error) {
	q.client.Close()
	for len(q.members) > 0 {
		err = errors.Join(err, q.loseDisk(q.members[0].ID))
	}
	return err
}

// upgradeStaticQuorum starts with static voters, one of which loses its disk. It then upgrades to a dynamic quorum and
// changes the voters, while the old nodes keep their configuration.
func (q *quorum) upgradeStaticQuorum(ctx context.Context, kafkaIDs ...int) error {
	var named []string
	for id := 1; id <= 3; id++ {
		named = append(named, fmt.Sprintf("%d@%s", id, q.nodesByID[id].Controllers))
	}
	if err := q.configure("controller.quorum.voters="+strings.Join(named, ","), kafkaIDs...); err != nil {
		return err
	}
	var leader int
	err := q.runSteps(ctx, &leader,
		step{"three static voters", sequence(q.startAction(1), q.startAction(2), q.startAction(3),
			func() error { return q.startBrokers(ctx) }), []int{1, 2, 3}},
		step{"a disk is lost: serve --replace",
			sequence(func() error { return q.loseDisk(2) }, q.startAction(2, "--replace"),
				func() error {
					return q.nodesByID[2].Await(ctx, recoveryTimeout, func(context.Context) bool {
						return strings.Contains(q.nodesByID[2].Said(), "votes-again")
					})
				}), []int{1, 2, 3}},
		q.killLeaderStep(&leader, 1, 2, 3))
	// Get a Kafka controller elected, so that it receives the Odradek voters' updates and performs the upgrade.
	for tries := 0; err == nil && len(kafkaIDs) > 0 && q.nodesByID[leader].isOdradek; tries++ {
		if tries == 30 {
			return errors.New("no Kafka controller became the leader")
		}
		other := 3 - leader // the other Odradek voter, so that neither log is ahead of Kafka's
		err = q.runSteps(ctx, &leader, step{"ours stop, and start again",
			sequence(q.stopAction(other), q.stopAction(leader), q.startAction(other), q.startAction(leader)),
			[]int{1, 2, 3}})
	}
	if err != nil {
		return err
	}
	err = q.runSteps(ctx, &leader,
		step{"odradek cluster features upgrade kraft.version=1", func() error {
			if err := q.odradek("quorum", "remove", "1"); err == nil ||
				!strings.Contains(err.Error(), "quorum is static") {
				return fmt.Errorf("removing a static voter should fail: %v", err)
			}
			return q.upgradeKRaftVersion(ctx)
		}, []int{1, 2, 3}},
		step{"odradek quorum add 4",
			sequence(func() error { return q.configure(q.bootstrapServersProperty(1, 2, 3, 4), kafkaIDs...) },
				q.joinAction(ctx, 4, false)), []int{1, 2, 3, 4}},
		step{"odradek quorum remove 1", sequence(q.commandAction("quorum", "remove", "1"), q.stopAction(1)),
			[]int{2, 3, 4}},
		q.killLeaderStep(&leader, 2, 3, 4))
	if err != nil {
		return err
	}
	return q.checkKafkaTools(2, 3, 4)
}

// upgradeKRaftVersion upgrades kraft.version, retrying until each voter has reported its versions to the new leader.
func (q *quorum) upgradeKRaftVersion(ctx context.Context) error {
	for until := time.Now().Add(recoveryTimeout); ; time.Sleep(500 * time.Millisecond) {
		if err := q.odradek("cluster", "features", "upgrade", "kraft.version=1"); err == nil || ctx.Err() != nil ||
			time.Now().After(until) {
			return err
		}
	}
}
