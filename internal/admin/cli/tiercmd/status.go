package tiercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/trouble"
)

type statusJSON struct {
	Topic          string `json:"topic"`
	Partition      int32  `json:"partition"`
	LogStart       int64  `json:"logStart"`
	LocalStart     int64  `json:"localStart"`
	TierEnd        int64  `json:"tierEnd"`
	LogEnd         int64  `json:"logEnd"`
	StoredBytes    int64  `json:"storedBytes"`
	PendingBytes   int64  `json:"pendingBytes"`
	BorrowedBytes  int64  `json:"borrowedBytes"`
	LocalBytes     int64  `json:"localBytes"`
	Tiered         bool   `json:"tiered"`
	Error          string `json:"error,omitempty"`
	UnknownObjects int64  `json:"unknownObjects,omitempty"`
}

// Status returns odradek tier status.
func Status() Command {
	cmd := &cobra.Command{
		Use: "status [TOPIC...]", Short: "List the offsets and bytes of each partition in the object store",
		Long: "List each partition that is tiered, backed up or being restored. The object store has the offsets " +
			"from LOG-START up to TIER-END, and the leader's disk has those from LOCAL-START up to LOG-END.\n\n" +
			"PENDING is the size of the closed segments that are not uploaded yet. BORROWED is the size of the " +
			"objects that are still in the source of a restore.\n\n" +
			"Internal topics are listed last. On a terminal, they are listed only with --internal or by name.",
		Example: "  odradek tier status\n  odradek tier status orders -o json\n  odradek tier status --keys",
		Args:    cobra.ArbitraryArgs,

		Annotations: cmdclass.Routine.Annotations(),
	}
	keys := cmd.Flags().Bool("keys", false, "instead list the encryption keys, and how many objects need each")
	internal := cmd.Flags().BoolP("internal", "i", false, "on a terminal, also list internal topics")
	return Command{Command: cmd, Action: func(ctx context.Context, s *Session, names []string) error {
		topics, err := s.Client.Admin().Topics(ctx, names...)
		if err != nil {
			return err
		}
		brokers, err := s.Client.Admin().TierStatus(ctx, names...)
		if len(brokers) == 0 {
			return err
		}
		if *keys {
			return s.showKeys(brokers, err)
		}
		partitions := clientlib.TierPartitions(brokers)
		list, lines := []statusJSON{}, [][]string{}
		for _, p := range s.partitionsToList(partitions, *internal || len(names) > 0) {
			list = append(list, statusJSON{p.Topic, p.Partition, p.LogStart, p.LocalStart, p.TierEnd, p.LogEnd,
				p.StoredBytes, p.PendingBytes, p.BorrowedBytes, p.LocalBytes, p.Tiered, p.Error, p.UnknownObjects})
			lines = append(lines, []string{p.Topic, fmt.Sprint(p.Partition), fmt.Sprint(p.LogStart),
				fmt.Sprint(p.LocalStart), fmt.Sprint(p.TierEnd), fmt.Sprint(p.LogEnd), s.Bytes(p.StoredBytes),
				s.Bytes(p.PendingBytes), s.Bytes(p.BorrowedBytes)})
		}
		s.logBrokerWarnings(brokers)
		s.logKeyUsage(brokers)
		if n := countOffline(topics); n > 0 {
			s.Log("odradek: the list omits %s without a leader", trouble.Plural(n, "partition"))
		} else if err == nil {
			s.explainAbsent(names, partitions)
		}
		return s.Show(list, []string{"TOPIC", "PARTITION", "LOG-START", "LOCAL-START", "TIER-END", "LOG-END", "STORED",
			"PENDING", "BORROWED"}, lines, err)
	}}
}

// partitionsToList moves the partitions of internal topics to the end. It omits them from a terminal table unless all
// is set.
func (s *Session) partitionsToList(partitions []clientlib.TierPartition, all bool) (list []clientlib.TierPartition) {
	var internal []clientlib.TierPartition
	for _, p := range partitions {
		if strings.HasPrefix(p.Topic, "__") {
			internal = append(internal, p)
		} else {
			list = append(list, p)
		}
	}
	if all || !s.Table || len(internal) == 0 {
		return append(list, internal...)
	}
	s.Log("the list omits %s of internal topics: add --internal to see them",
		trouble.Plural(len(internal), "partition"))
	return list
}

func (s *Session) logBrokerWarnings(brokers []clientlib.TierStatus) {
	for _, b := range brokers {
		if b.Conflict {
			s.Log("odradek: broker %d has stopped uploading, because the cluster was restored or another one uses "+
				"the same store ID: see odradek tier claim --help", b.Broker)
		} else if b.StoreError != "" && (b.FailingFor == 0 || len(b.Failures) == 0) {
			s.Log("odradek: broker %d cannot use the object store: %s", b.Broker, b.StoreError)
		}
		for _, f := range b.Failures {
			s.Log("odradek: broker %d cannot use the object store (%s): %s", b.Broker, f.Operation, f.Reason)
		}
	}
}

// explainAbsent logs why the list is empty, or why it lacks a topic that the user named.
func (s *Session) explainAbsent(names []string, partitions []clientlib.TierPartition) {
	const enable = "set remote.storage.enable=true on the topic, or backup.enable=true on the brokers"
	if len(names)+len(partitions) == 0 {
		s.Log("no topic uses the object store: " + enable)
	}
	for _, name := range names {
		if !slices.ContainsFunc(partitions, func(p clientlib.TierPartition) bool { return p.Topic == name }) {
			s.Log("topic %s does not use the object store: "+enable, name)
		}
	}
}

func countOffline(topics []clientlib.Topic) (n int) {
	for i := range topics {
		for j := range topics[i].Partitions {
			if topics[i].Partitions[j].Leader < 0 {
				n++
			}
		}
	}
	return n
}
