package admincmd

import (
	"context"
	"slices"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/internal/subcommand"
	"odradek/core/errcode"
	"odradek/internal/input/lazyregexp"
)

// unambiguousName matches the rest of an internal topic's name if no longer application ID can end within it: the name
// of the store or operator has no hyphen, or Kafka Streams has generated it.
var unambiguousName = lazyregexp.New(`^[^-]+-(changelog|repartition|subscription-(registration|response)-topic)$|` +
	`^(KSTREAM|KTABLE|COGROUPKSTREAM)-`)

// checkOwnership warns if the list can include the topics of an application whose group is hidden or has expired. It
// then rejects --yes, unless the user has named the topics. Omitting those topics instead could leave a part of the
// application's state behind.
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
	used, err := usedTopics(ctx, admin, application)
	unproven := slices.DeleteFunc(slices.Clone(topics), func(name string) bool {
		return used[name] || unambiguousName().MatchString(strings.TrimPrefix(name, application+"-"))
	})
	if err != nil || len(unproven) == 0 {
		return "", err
	}
	return "an application with a longer ID whose group has expired may own " + strings.Join(unproven, ", "), nil
}

// usedTopics returns the topics that the application's committed offsets or stored topology attribute to it.
func usedTopics(ctx context.Context, admin *clientlib.Admin, application string) (map[string]bool, error) {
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
	groups, err := admin.Groups(ctx)
	hasTopology := func(g clientlib.ListedGroup) bool { return g.ID == application && g.Type == "streams" }
	if err != nil || !slices.ContainsFunc(groups, hasTopology) {
		return used, err
	}
	topology, err := admin.StreamsTopology(ctx, application)
	for _, t := range topology {
		used[t.Topic] = true
	}
	return used, err
}
