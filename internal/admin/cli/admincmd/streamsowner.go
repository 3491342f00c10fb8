package admincmd

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/admin/cli/subcommand"
	"odradek/internal/base/input/lazyregexp"
)

// These patterns match what follows the application ID and a hyphen in the name of an internal topic.
var (
	// generatedName is a name that Kafka Streams has generated. It shows where the application ID ends.
	generatedName = lazyregexp.New(`^(KSTREAM|KTABLE|COGROUPKSTREAM)-`)
	// oneWordName has a store or operator without a hyphen, so no longer application ID can end within it.
	oneWordName = lazyregexp.New(`^[^-]+-(changelog|repartition|subscription-(registration|response)-topic)$`)
)

// checkOwnership warns if the list can include the topics of another application. It then rejects --yes, unless the
// user has named the topics. Omitting those topics instead could leave a part of the application's state behind.
func checkOwnership(ctx context.Context, s *subcommand.Session, application string, topics []string, named bool) error {
	if named {
		return nil
	}
	risk, err := ownershipRisk(ctx, s.Admin(), application, topics)
	if err != nil || risk == "" {
		return err
	}
	yes, _ := s.Command.Flags().GetBool("yes")
	if dryRun, _ := s.Command.Flags().GetBool("dry-run"); yes && !dryRun {
		return subcommand.Usagef("%s: name each topic with --topic, or confirm on a terminal without --yes", risk)
	}
	s.Log("odradek: warning: %s", risk)
	return nil
}

// ownershipRisk returns why some of the topics may belong to another application, or "".
func ownershipRisk(ctx context.Context, admin *clientlib.Admin, application string, topics []string) (string, error) {
	if restricted, err := admin.Restricted(ctx); err != nil || restricted {
		return "ACLs may hide other applications from you, so the list can have their topics", err
	}
	groups, err := admin.Groups(ctx)
	if err != nil {
		return "", err
	}
	used, err := usedTopics(ctx, admin, application, groups)
	unproven := slices.DeleteFunc(slices.Clone(topics), func(name string) bool {
		return used[name] || generatedName().MatchString(strings.TrimPrefix(name, application+"-"))
	})
	if err != nil || len(unproven) == 0 {
		return "", err
	}
	for _, g := range groups {
		// foreignTopics has read the topology of a streams group, and Kafka Streams uses no share group.
		if strings.HasPrefix(application, g.ID+"-") && g.Type != "streams" && g.Type != "share" {
			return "the group " + g.ID + " may own " + strings.Join(unproven, ", "), nil
		}
	}
	return expiredOwnerRisk(ctx, admin, application, unproven)
}

// expiredOwnerRisk is ownershipRisk for applications whose groups have expired.
func expiredOwnerRisk(
	ctx context.Context, admin *clientlib.Admin, application string, topics []string,
) (string, error) {
	if fitsShorterID := strings.Contains(application, "-"); !fitsShorterID {
		topics = slices.DeleteFunc(topics, func(name string) bool {
			return oneWordName().MatchString(strings.TrimPrefix(name, application+"-"))
		})
	}
	if len(topics) == 0 {
		return "", nil
	}
	stale, err := staleTopics(ctx, admin, topics)
	if err != nil || len(stale) == 0 {
		return "", err
	}
	return "an application with a similar ID whose group has expired may own " + strings.Join(stale, ", "), nil
}

// staleTopics returns the topics that have records, but none within the retention of committed offsets. Only those can
// hold the data of an application whose group has expired.
func staleTopics(ctx context.Context, admin *clientlib.Admin, names []string) ([]string, error) {
	topics, topicsErr := admin.Topics(ctx, names...)
	retention, err := offsetsRetention(ctx, admin)
	if err = cmp.Or(topicsErr, err); err != nil {
		return nil, err
	}
	var partitions []clientlib.TopicPartition
	for _, t := range topics {
		for _, p := range t.Partitions {
			partitions = append(partitions, clientlib.TopicPartition{Topic: t.Name, Partition: p.Partition})
		}
	}
	writtenSince := func(since time.Time) (map[string]bool, error) {
		written := map[string]bool{}
		offsets, err := admin.Offsets(ctx, clientlib.OffsetAt(since), false, partitions...)
		for _, o := range offsets {
			written[o.Topic] = written[o.Topic] || o.Offset >= 0
		}
		return written, err
	}
	ever, everErr := writtenSince(time.UnixMilli(0))
	recently, err := writtenSince(time.Now().Add(-retention))
	return slices.DeleteFunc(names, func(name string) bool { return !ever[name] || recently[name] }),
		cmp.Or(everErr, err)
}

// offsetsRetention returns a broker's offsets.retention.minutes. It returns 0 if the broker does not disclose the
// value, so that no record counts as recent.
func offsetsRetention(ctx context.Context, admin *clientlib.Admin) (time.Duration, error) {
	cluster, err := admin.Cluster(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return 0, err
	}
	entries, err := admin.Configs(ctx, clientlib.BrokerResource(cluster.Brokers[0].ID), "offsets.retention.minutes")
	if clientlib.Code(err) == errcode.ClusterAuthorizationFailed {
		return 0, nil
	}
	if err != nil || len(entries) == 0 || entries[0].Value == nil {
		return 0, err
	}
	minutes, err := strconv.ParseInt(*entries[0].Value, 10, 32)
	return time.Duration(min(minutes, math.MaxInt64/int64(time.Minute))) * time.Minute, err
}

// usedTopics returns the topics that the application's committed offsets or stored topology attribute to it.
func usedTopics(
	ctx context.Context, admin *clientlib.Admin, application string, groups []clientlib.ListedGroup,
) (map[string]bool, error) {
	used := map[string]bool{}
	offsets, err := admin.GroupOffsets(ctx, application)
	if err != nil && clientlib.Code(err) != errcode.GroupIDNotFound {
		return nil, err
	}
	for _, o := range offsets {
		used[o.Topic] = true
		if store, ok := strings.CutSuffix(o.Topic, "-repartition"); ok { // an aggregation names both after its store
			used[store+"-changelog"] = true
		}
	}
	hasTopology := func(g clientlib.ListedGroup) bool { return g.ID == application && g.Type == "streams" }
	if !slices.ContainsFunc(groups, hasTopology) {
		return used, nil
	}
	topology, err := admin.StreamsTopology(ctx, application)
	for _, t := range topology {
		used[t.Topic] = true
	}
	return used, err
}
