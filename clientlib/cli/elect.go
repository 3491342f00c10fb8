package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"odradek/clientlib"
)

func clusterElect() *cobra.Command {
	var accept bool
	cmd := onCluster(&cobra.Command{
		Use: "elect [TOPIC-PARTITION...]", Short: "Elect leaders for offline partitions, accepting data loss",
		Long: "Run an unclean leader election: elect a leader for offline partitions although no available replica " +
			"is known to have all acknowledged records. The controller chooses the most complete log among the " +
			"running brokers, so first start every broker that you can. The other replicas truncate any records that " +
			"the new leader does not have.\n\n" +
			"Without partition names, the command applies to all offline partitions. Without --accept-data-loss, it " +
			"only lists them.",
		Example: `  odradek cluster elect
  odradek cluster elect --accept-data-loss orders-7`,
	}, func(ctx context.Context, s *session, names []string) error {
		offline, err := s.offlinePartitions(ctx, names)
		if err != nil {
			return err
		}
		if !accept || len(offline) == 0 {
			return s.showElected(offline, "offline")
		}
		if err := s.admin().ElectUnclean(ctx, offline...); err != nil {
			return fmt.Errorf("%w; a broker with a replica of the partition must be running", err)
		}
		return s.showElected(offline, "elected")
	})
	cmd.Flags().BoolVar(&accept, "accept-data-loss", false, "elect the leaders; acknowledged records may be lost")
	return cmd
}

// offlinePartitions returns the named partitions that have no leader, or all that have none.
func (s *session) offlinePartitions(ctx context.Context, names []string) (offline []clientlib.TopicPartition, _ error) {
	named, err := partitionsNamed(names)
	if err != nil {
		return nil, err
	}
	var topicNames []string
	for _, p := range named {
		topicNames = append(topicNames, p.Topic)
	}
	slices.Sort(topicNames)
	topics, err := s.admin().Topics(ctx, slices.Compact(topicNames)...)
	if err == nil {
		err = s.requireVisibleTopics(ctx, len(topics))
	}
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		for _, p := range named {
			if p.Topic == t.Name && int(p.Partition) >= len(t.Partitions) {
				return nil, noPartition(t.Name, p.Partition, len(t.Partitions))
			}
		}
		for _, p := range t.Partitions {
			id := clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition}
			if p.Leader < 0 && (len(named) == 0 || slices.Contains(named, id)) {
				offline = append(offline, id)
			}
		}
	}
	return offline, nil
}

type electedJSON struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	State     string `json:"state"` // offline or elected
}

func (s *session) showElected(partitions []clientlib.TopicPartition, state string) error {
	list, lines := []electedJSON{}, [][]string(nil)
	for _, p := range partitions {
		list = append(list, electedJSON{p.Topic, p.Partition, state})
		lines = append(lines, []string{p.Topic, fmt.Sprint(p.Partition), state})
	}
	return s.show(list, []string{"TOPIC", "PARTITION", "STATE"}, lines, nil)
}
