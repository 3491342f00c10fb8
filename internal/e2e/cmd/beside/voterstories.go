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

	"odradek/internal/testcluster"
)

// step is something that is done to a quorum, and the voters that it leaves.
type step struct {
	what   string
	do     func() error
	voters []int
}

// take takes steps, one after the other. leader is who leads after the last one that was taken.
func (q *quorum) take(ctx context.Context, leader *int, steps ...step) (err error) {
	for _, s := range steps {
		if err := s.do(); err != nil {
			return fmt.Errorf("%s: %w", s.what, err)
		}
		if *leader, err = q.voters(ctx, s.what, s.voters...); err != nil {
			return err
		}
	}
	return nil
}

// inTurn does things until one fails.
func inTurn(all ...func() error) func() error {
	return func() error {
		for _, do := range all {
			if err := do(); err != nil {
				return err
			}
		}
		return nil
	}
}

func (q *quorum) starts(id int, how ...string) func() error {
	return func() error { return q.start(id, how...) }
}

func (q *quorum) stops(id int) func() error {
	return func() error { return q.gone(id).Stop(time.Minute) }
}

func (q *quorum) types(args ...string) func() error {
	return func() error { return q.odradek(args...) }
}

// joins starts a controller and adds it.
func (q *quorum) joins(ctx context.Context, id int, byKafka bool) func() error {
	return inTurn(q.starts(id), func() error { return q.add(ctx, id, byKafka) })
}

// leaderKilled kills whoever leads, and starts it again.
func (q *quorum) leaderKilled(leader *int, voters ...int) step {
	return step{"the leader is killed, and starts again", func() error {
		return errors.Join(q.gone(*leader).Kill(), q.start(*leader))
	}, voters}
}

// grows goes from one voter to three and five, removes the first two, and replaces two disks: by
// Kafka's tool and by ours in turn.
func (q *quorum) grows(ctx context.Context, kafkas ...int) error {
	if err := q.configure(q.servers(1, 2, 3, 4, 5), kafkas...); err != nil {
		return err
	}
	var leader int
	var lost string
	err := q.take(ctx, &leader,
		step{"one node begins, with --standalone", inTurn(q.starts(1, "--standalone"),
			func() error { return q.startBrokers(ctx) }), []int{1}},
		step{"kafka-metadata-quorum add-controller", q.joins(ctx, 2, true), []int{1, 2}},
		step{"odradek quorum add 3", q.joins(ctx, 3, false), []int{1, 2, 3}},
		step{"kafka-metadata-quorum add-controller", q.joins(ctx, 4, true), []int{1, 2, 3, 4}},
		step{"odradek quorum add 5", q.joins(ctx, 5, false), []int{1, 2, 3, 4, 5}},
		step{"odradek quorum remove 1", inTurn(q.types("quorum", "remove", "1"), q.stops(1)), []int{2, 3, 4, 5}},
		step{"kafka-metadata-quorum remove-controller", inTurn(
			func() error { return q.removeByKafka(2, q.directory(2), 3) }, q.stops(2)), []int{3, 4, 5}},
		step{"a disk is lost: odradek quorum replace 3", inTurn(func() error { return q.loseDisk(3) }, q.starts(3),
			q.types("quorum", "replace", "3")), []int{3, 4, 5}},
		step{"a disk is lost: remove-controller, add-controller", inTurn(
			func() error { lost = q.directory(4); return q.loseDisk(4) },
			func() error { return q.removeByKafka(4, lost, 5) }, q.joins(ctx, 4, true)), []int{3, 4, 5}},
		q.leaderKilled(&leader, 3, 4, 5),
		step{"a broker and the first node start again", inTurn(q.stops(firstBroker+2), q.starts(firstBroker+2),
			q.starts(1, "--standalone")), []int{3, 4, 5}})
	if err != nil {
		return err
	}
	return q.described(3, 4, 5)
}

// described looks at what Kafka's tools print of the quorum.
func (q *quorum) described(voters ...int) error {
	at := q.all[firstBroker+1].Clients
	out, err := q.java(quorumTool, "--bootstrap-server", at, "describe", "--replication")
	if err != nil {
		return err
	}
	for _, id := range voters {
		if !regexp.MustCompile(fmt.Sprintf(`(?m)^%d\s+%s\s.*(Leader|Follower)`, id, q.directory(id))).MatchString(out) {
			return fmt.Errorf("describe --replication lacks voter %d with the directory %s:\n%s", id,
				q.directory(id), out)
		}
	}
	fmt.Print(out)
	out, err = q.java("org.apache.kafka.tools.FeatureCommand", "--bootstrap-server", at, "describe")
	if err == nil && !regexp.MustCompile(`kraft.version.*FinalizedVersionLevel: 1\b`).MatchString(out) {
		err = fmt.Errorf("kafka-features does not have kraft.version at 1:\n%s", out)
	}
	return err
}

// initially is the flag that names the first voters.
func (q *quorum) initially(ids ...int) []string {
	var places []testcluster.Place
	for _, id := range ids {
		places = append(places, q.all[id].Place)
	}
	return initialControllers(places)
}

// begin is the step by which several voters begin a quorum.
func (q *quorum) begin(ctx context.Context, ids ...int) step {
	return step{"voters begin, with --initial-controllers", func() error {
		err := q.configure(q.servers(0, 1, 2, 3, 4, 5))
		for _, id := range ids {
			err = errors.Join(err, q.start(id, q.initially(ids...)...))
		}
		return errors.Join(err, q.startBrokers(ctx))
	}, ids}
}

// losesMajority does what the manual says when two disks of three are gone.
func (q *quorum) losesMajority(ctx context.Context) error {
	return q.take(ctx, new(int), q.begin(ctx, 1, 2, 3),
		step{"two disks are lost: --initial-controllers, quorum replace", func() error {
			said := regexp.MustCompile(`msg=voters voters=(\S+)`).FindAllStringSubmatch(q.all[3].Said(), -1)
			if len(said) == 0 {
				return fmt.Errorf("node 3 has not named the voters:\n%s", q.all[3].Tail())
			}
			return inTurn(func() error { return errors.Join(q.loseDisk(1), q.loseDisk(2)) },
				q.starts(1, "--initial-controllers", said[len(said)-1][1], "--accept-data-loss"), q.starts(2),
				q.types("quorum", "replace", "2"))()
		}, []int{1, 2, 3}})
}

// elects compares how long elections take among five voters that have never changed, and among
// five that have.
func (q *quorum) elects(ctx context.Context) error {
	var leader int
	var medians []time.Duration
	for _, s := range []step{q.begin(ctx, 1, 2, 3, 4, 5), {"one voter is added, one removed",
		inTurn(q.joins(ctx, 0, false), q.types("quorum", "remove", "5"), q.stops(5)), []int{0, 1, 2, 3, 4}}} {
		if err := q.take(ctx, &leader, s); err != nil {
			return err
		}
		var took []time.Duration
		for range 15 {
			begun, killed := time.Now(), leader
			if err := q.take(ctx, &leader, step{"the leader is killed", func() error {
				err := q.gone(killed).Kill()
				_, none := q.await(ctx, "another one leads", func(p *description) bool {
					return int(p.LeaderID) != killed
				})
				took = append(took, time.Since(begun))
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

// formats has nodes of each make begin on what the other has formatted: one with --standalone,
// three with --initial-controllers.
func (q *quorum) formats(ctx context.Context) error {
	several := q.initially(1, 2, 3)
	for i, c := range []struct {
		byKafka bool
		how     []string
		voters  []int
	}{{true, []string{"--standalone"}, []int{1}}, {false, []string{"--standalone"}, []int{1}},
		{true, several, []int{1, 2, 3}}, {false, several, []int{1, 2, 3}}} {
		if i > 0 {
			if err := errors.Join(q.judge(ctx), q.clear()); err != nil {
				return err
			}
		}
		if err := q.configure(q.servers(1, 2, 3)); err != nil {
			return err
		}
		what := "Kafka on odradek serve " + c.how[0]
		if c.byKafka {
			what = "ours on kafka-storage format " + c.how[0]
		}
		if err := q.take(ctx, new(int), step{what, func() error {
			return inTurn(func() error { return q.crossed(ctx, c.byKafka, c.how, c.voters) },
				func() error { return q.startBrokers(ctx) })()
		}, c.voters}); err != nil {
			return err
		}
	}
	return nil
}

// crossed has one make format directories, and starts the other on them. Ours format as they start:
// each runs by itself, so that several never come to elect.
func (q *quorum) crossed(ctx context.Context, byKafka bool, how []string, ids []int) error {
	for _, id := range ids {
		m, err := q.all[id], error(nil)
		if byKafka {
			err = q.storage(id, how...)
		} else if err = q.start(id, how...); err == nil {
			err = m.Await(ctx, healTime, func(ctx context.Context) bool {
				_, missing := os.Stat(q.data(id) + "/__cluster_metadata-0/quorum-state")
				return missing == nil && (len(ids) > 1 || m.Ready(ctx))
			})
			err = errors.Join(err, q.stops(id)())
		}
		if m.ours = byKafka; err != nil {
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

// clear ends all nodes and takes their directories away.
func (q *quorum) clear() (err error) {
	q.client.Close()
	for len(q.members) > 0 {
		err = errors.Join(err, q.loseDisk(q.members[0].ID))
	}
	return err
}

// raised begins with static voters, one of which loses its disk. Then they become dynamic, and
// change, while the old nodes keep their configuration.
func (q *quorum) raised(ctx context.Context, kafkas ...int) error {
	var named []string
	for id := 1; id <= 3; id++ {
		named = append(named, fmt.Sprintf("%d@%s", id, q.all[id].Controllers))
	}
	if err := q.configure("controller.quorum.voters="+strings.Join(named, ","), kafkas...); err != nil {
		return err
	}
	var leader int
	err := q.take(ctx, &leader,
		step{"three static voters", inTurn(q.starts(1), q.starts(2), q.starts(3),
			func() error { return q.startBrokers(ctx) }), []int{1, 2, 3}},
		step{"a disk is lost: serve --replace", inTurn(func() error { return q.loseDisk(2) }, q.starts(2, "--replace"),
			func() error {
				return q.all[2].Await(ctx, healTime, func(context.Context) bool {
					return strings.Contains(q.all[2].Said(), "votes-again")
				})
			}), []int{1, 2, 3}},
		q.leaderKilled(&leader, 1, 2, 3))
	// Kafka's is to hear what ours say of themselves, and to raise the level.
	for tries := 0; err == nil && len(kafkas) > 0 && q.all[leader].ours; tries++ {
		if tries == 30 {
			return errors.New("no controller of Kafka's comes to lead")
		}
		other := 3 - leader // of ours, whose log is no longer than Kafka's then
		err = q.take(ctx, &leader, step{"ours stop, and start again",
			inTurn(q.stops(other), q.stops(leader), q.starts(other), q.starts(leader)), []int{1, 2, 3}})
	}
	if err != nil {
		return err
	}
	err = q.take(ctx, &leader,
		step{"odradek cluster features upgrade kraft.version=1", func() error {
			if err := q.odradek("quorum", "remove", "1"); err == nil ||
				!strings.Contains(err.Error(), "quorum is static") {
				return fmt.Errorf("the removal of a static voter: %v", err)
			}
			return q.raise(ctx)
		}, []int{1, 2, 3}},
		step{"odradek quorum add 4", inTurn(func() error { return q.configure(q.servers(1, 2, 3, 4), kafkas...) },
			q.joins(ctx, 4, false)), []int{1, 2, 3, 4}},
		step{"odradek quorum remove 1", inTurn(q.types("quorum", "remove", "1"), q.stops(1)), []int{2, 3, 4}},
		q.leaderKilled(&leader, 2, 3, 4))
	if err != nil {
		return err
	}
	return q.described(2, 3, 4)
}

// raise raises kraft.version as soon as each voter has told a new leader of itself.
func (q *quorum) raise(ctx context.Context) error {
	for until := time.Now().Add(healTime); ; time.Sleep(500 * time.Millisecond) {
		if err := q.odradek("cluster", "features", "upgrade", "kraft.version=1"); err == nil || ctx.Err() != nil ||
			time.Now().After(until) {
			return err
		}
	}
}
