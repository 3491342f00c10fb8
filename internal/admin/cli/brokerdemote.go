package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

type maintenanceJSON struct {
	Broker  int32 `json:"broker"`
	Demoted bool  `json:"demoted"`
	Leaders int   `json:"leaders"` // the partitions that the broker leads
}

// maintenance selects the brokers of broker demote and broker promote.
type maintenance struct {
	rack    string
	brokers []int32 // set by alter
}

func (m *maintenance) addFlags(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringVar(&m.rack, "rack", "", "select all registered brokers with this broker.rack instead of one ID")
	cmd.Args = func(cmd *cobra.Command, given []string) error {
		if cmd.Flags().Changed("rack") {
			return args(cobra.NoArgs, "no broker ID with --rack")(cmd, given)
		}
		return args(cobra.ExactArgs(1), "one broker ID or --rack NAME")(cmd, given)
	}
	return cmd
}

func brokerDemote() *cobra.Command {
	var m maintenance
	return onCluster(m.addFlags(&cobra.Command{
		Use: "demote [ID]", Short: "Move all partition leaderships off a broker or a rack for maintenance",
		Long: "Set broker.demoted, and wait until other replicas lead the broker's partitions. The broker keeps its " +
			"replicas in sync, and leads only if no other replica can. Self-healing does not replace it. The setting " +
			"lasts across restarts, until you run odradek broker promote.",
		Example: "  odradek broker demote 3\n  odradek broker demote --rack eu-central-1a",

		Annotations: cmdclass.Sensitive.Annotations(),
	}), func(ctx context.Context, s *session, given []string) error {
		if err := m.alter(ctx, s, given, clientlib.ConfigSet); err != nil {
			return err
		}
		var results []maintenanceJSON
		for _, id := range m.brokers {
			l, err := m.awaitLeaderships(ctx, s, id, func(l *leaderships) (bool, error) { return l.movable == 0, nil })
			if err != nil {
				return fmt.Errorf("broker %d is demoted, but still leads %s: %w; odradek cluster health shows whether "+
					"the other replicas are demoted or full", id, count(int64(l.led), "partition"), err)
			}
			if l.led > 0 && m.rack != "" {
				s.say("broker %d still leads %s without an in-sync replica in another rack", id,
					count(int64(l.led), "partition"))
			} else if l.led > 0 {
				s.say("broker %d still leads %s without another in-sync replica", id, count(int64(l.led), "partition"))
			}
			results = append(results, maintenanceJSON{id, true, l.led})
		}
		return m.print(s, "demoted", results)
	})
}

func brokerPromote() *cobra.Command {
	var m maintenance
	return onCluster(m.addFlags(&cobra.Command{
		Use: "promote [ID]", Short: "End the maintenance of a broker or a rack, and return its partition leaderships",
		Long: "Remove broker.demoted, and elect the broker in each partition of which it is the preferred replica. " +
			"The command does not end an automatic demotion of a slow or stalled broker.",
		Example: "  odradek broker promote 3\n  odradek broker promote --rack eu-central-1a",

		Annotations: cmdclass.Sensitive.Annotations(),
	}), func(ctx context.Context, s *session, given []string) error {
		if err := m.alter(ctx, s, given, clientlib.ConfigDelete); err != nil {
			return err
		}
		var results []maintenanceJSON
		var failed []error
		for _, id := range m.brokers {
			l, err := m.awaitLeaderships(ctx, s, id, func(l *leaderships) (bool, error) {
				return len(l.electable) == 0, s.admin().ElectPreferred(ctx, l.electable...)
			})
			if err != nil {
				failed = append(failed, fmt.Errorf("the maintenance of broker %d has ended, but its election failed; "+
					"odradek cluster health shows whether it is slow or full: %w", id, err))
			} else if l.outOfSync > 0 {
				s.say("broker %d is not in sync in %s that it should lead, and may be offline or automatically "+
					"demoted: wait for odradek cluster health --wait, and run the command again", id,
					count(int64(l.outOfSync), "partition"))
			}
			results = append(results, maintenanceJSON{id, false, l.led})
		}
		if len(failed) > 0 {
			return errors.Join(failed...)
		}
		return m.print(s, "promoted", results)
	})
}

// alter selects the brokers, and sets or deletes broker.demoted. It asks any broker, because those may be down.
func (m *maintenance) alter(ctx context.Context, s *session, given []string, op clientlib.ConfigOp) error {
	if err := rejectEmptyFlags(s.cmd, "rack"); err != nil {
		return err
	}
	ids, err := parseBrokerIDs(given)
	if err != nil {
		return err
	}
	if len(ids) > 1 {
		return usagef("expected one broker ID, but got %q", given[0])
	}
	registered, err := s.admin().Registered(ctx)
	if err != nil {
		return err
	}
	if m.brokers, err = selectBrokers(registered, ids, m.rack); err != nil {
		return err
	}
	for i, id := range m.brokers {
		resource := clientlib.BrokerResource(id)
		resource.Direct = true
		err := s.admin().AlterConfigs(ctx, resource, false,
			clientlib.ConfigChange{Name: config.DemotedKey, Op: op, Value: "true"})
		switch {
		case clientlib.Code(err) == errcode.InvalidRequest:
			return fmt.Errorf("%w; Apache Kafka and earlier releases cannot demote brokers, so upgrade all nodes", err)
		case err != nil && i > 0:
			return fmt.Errorf("%w; the command has changed only %s, so run it again", err,
				trouble.Brokers(m.brokers[:i]))
		case err != nil:
			return err
		}
	}
	return nil
}

// selectBrokers returns the brokers of a rack. Without a rack, it checks that the one broker in ids is registered.
func selectBrokers(registered []clientlib.Registered, ids []int32, rack string) ([]int32, error) {
	if rack == "" {
		if !slices.ContainsFunc(registered, func(b clientlib.Registered) bool { return b.ID == ids[0] }) {
			return nil, subcommand.NotFoundf("broker %d is not registered: run odradek cluster status to list the "+
				"brokers", ids[0])
		}
		return ids, nil
	}
	var racks []string
	for _, b := range registered {
		if b.Rack == rack {
			ids = append(ids, b.ID)
		} else if b.Rack != "" {
			racks = append(racks, b.Rack)
		}
	}
	slices.Sort(ids)
	slices.Sort(racks)
	switch {
	case len(ids) > 0:
		return ids, nil
	case len(racks) == 0:
		return nil, subcommand.NotFoundf("no broker is in rack %q: no broker sets broker.rack, so specify a broker ID",
			rack)
	}
	return nil, subcommand.NotFoundf("no broker is in rack %q: specify one of %s", rack,
		strings.Join(slices.Compact(racks), ", "))
}

// leaderships counts the partitions that a broker leads or should lead.
type leaderships struct {
	led, movable int // a movable one has an in-sync replica on a broker that is not selected
	electable    []clientlib.TopicPartition
	outOfSync    int
}

// awaitLeaderships polls until done returns true or an error, or until the client's timeout.
func (m *maintenance) awaitLeaderships(ctx context.Context, s *session, id int32,
	done func(*leaderships) (bool, error)) (l leaderships, err error) {
	for end := time.Now().Add(s.config.client.Timeout); ; time.Sleep(healthPause) {
		var next leaderships
		next.electable, err = s.partitionsWhere(ctx, nil,
			func(_ clientlib.TopicPartition, p *clientlib.Partition) bool { return next.add(id, m.brokers, p) })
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

func (l *leaderships) add(id int32, selected []int32, p *clientlib.Partition) (electable bool) {
	switch {
	case p.Leader == id:
		l.led++
		if slices.ContainsFunc(p.ISR, func(r int32) bool { return !slices.Contains(selected, r) }) {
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

// print writes the result. In JSON, that is an object for a broker ID, and an array for a rack.
func (m *maintenance) print(s *session, word string, results []maintenanceJSON) error {
	switch {
	case !s.json():
		s.printResult(word, m.brokers, "")
		return nil
	case m.rack == "":
		return writeJSON(s.cmd.OutOrStdout(), results[0])
	}
	return writeJSON(s.cmd.OutOrStdout(), results)
}
