package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/internal/admin/subcommand"
	"odradek/internal/base/input/cmdclass"
)

type maintenanceJSON struct {
	Broker  int32 `json:"broker"`
	Demoted bool  `json:"demoted"`
	Leaders int   `json:"leaders"` // the partitions that the broker leads
}

func brokerDemote() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "demote ID", Short: "Move all partition leaderships off a broker for maintenance",
		Long: "Set broker.demoted, and wait until other replicas lead the broker's partitions. The broker keeps its " +
			"replicas in sync, and leads only if no other replica can. Self-healing does not replace it. The setting " +
			"lasts across restarts, until you run odradek broker promote.",
		Example: "  odradek broker demote 3", Args: args(cobra.ExactArgs(1), "one broker ID"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		id, err := s.alterMaintenance(ctx, given, clientlib.ConfigSet)
		if err != nil {
			return err
		}
		l, err := s.awaitLeaderships(ctx, id, func(l *leaderships) (bool, error) { return l.movable == 0, nil })
		if err != nil {
			return fmt.Errorf("broker %d is demoted, but still leads %s: %w; odradek cluster health shows whether "+
				"the other replicas are demoted or full", id, count(int64(l.led), "partition"), err)
		}
		if l.led > 0 {
			s.say("broker %d still leads %s without another in-sync replica", id, count(int64(l.led), "partition"))
		}
		return s.printMaintenance("demoted", maintenanceJSON{id, true, l.led})
	})
}

func brokerPromote() *cobra.Command {
	return onCluster(&cobra.Command{
		Use: "promote ID", Short: "End the maintenance of a broker, and return its partition leaderships",
		Long: "Remove broker.demoted, and elect the broker in each partition of which it is the preferred replica. " +
			"The command does not end an automatic demotion of a slow or stalled broker.",
		Example: "  odradek broker promote 3", Args: args(cobra.ExactArgs(1), "one broker ID"),

		Annotations: cmdclass.Sensitive.Annotations(),
	}, func(ctx context.Context, s *session, given []string) error {
		id, err := s.alterMaintenance(ctx, given, clientlib.ConfigDelete)
		if err != nil {
			return err
		}
		l, err := s.awaitLeaderships(ctx, id, func(l *leaderships) (bool, error) {
			return len(l.electable) == 0, s.admin().ElectPreferred(ctx, l.electable...)
		})
		if err != nil {
			return fmt.Errorf("the maintenance of broker %d has ended, but its election failed; odradek cluster "+
				"health shows whether it is slow or full: %w", id, err)
		}
		if l.outOfSync > 0 {
			s.say("broker %d is not in sync in %s that it should lead, and may be offline or automatically demoted: "+
				"wait for odradek cluster health --wait, and run the command again", id,
				count(int64(l.outOfSync), "partition"))
		}
		return s.printMaintenance("promoted", maintenanceJSON{id, false, l.led})
	})
}

// alterMaintenance sets or deletes broker.demoted. It asks any broker, because the named one may be down.
func (s *session) alterMaintenance(ctx context.Context, given []string, op clientlib.ConfigOp) (int32, error) {
	ids, err := parseBrokerIDs(given)
	if err != nil {
		return 0, err
	}
	if len(ids) != 1 {
		return 0, usagef("expected one broker ID, but got %q", given[0])
	}
	brokers, err := s.admin().Registered(ctx)
	if err != nil {
		return 0, err
	}
	if !slices.ContainsFunc(brokers, func(b clientlib.Registered) bool { return b.ID == ids[0] }) {
		return 0, subcommand.NotFoundf("broker %d is not registered: run odradek cluster status to list the brokers",
			ids[0])
	}
	resource := clientlib.BrokerResource(ids[0])
	resource.Direct = true
	err = s.admin().AlterConfigs(ctx, resource, false,
		clientlib.ConfigChange{Name: config.DemotedKey, Op: op, Value: "true"})
	if clientlib.Code(err) == errcode.InvalidRequest {
		err = fmt.Errorf("%w; Apache Kafka and earlier releases cannot demote brokers, so upgrade all nodes", err)
	}
	return ids[0], err
}

// leaderships counts the partitions that a broker leads or should lead.
type leaderships struct {
	led, movable int // a movable one has another in-sync replica
	electable    []clientlib.TopicPartition
	outOfSync    int
}

// awaitLeaderships polls until done returns true or an error, or until the client's timeout.
func (s *session) awaitLeaderships(ctx context.Context, id int32,
	done func(*leaderships) (bool, error)) (l leaderships, err error) {
	for end := time.Now().Add(s.config.client.Timeout); ; time.Sleep(healthPause) {
		var next leaderships
		next.electable, err = s.partitionsWhere(ctx, nil,
			func(_ clientlib.TopicPartition, p *clientlib.Partition) bool { return next.add(id, p) })
		if err != nil {
			return l, err
		}
		l = next
		if ok, err := done(&l); ok || err != nil {
			return l, err
		}
		if time.Now().After(end) {
			return l, context.DeadlineExceeded
		}
	}
}

func (l *leaderships) add(id int32, p *clientlib.Partition) (electable bool) {
	switch {
	case p.Leader == id:
		l.led++
		if len(p.ISR) > 1 {
			l.movable++
		}
	case slices.Index(p.Replicas, id) != 0:
	case p.Leader >= 0 && slices.Contains(p.ISR, id):
		return true
	default:
		l.outOfSync++
	}
	return false
}

func (s *session) printMaintenance(word string, result maintenanceJSON) error {
	if s.json() {
		return writeJSON(s.cmd.OutOrStdout(), result)
	}
	s.printResult(word, []int32{result.Broker}, "")
	return nil
}
