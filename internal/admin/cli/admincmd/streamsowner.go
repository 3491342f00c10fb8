package admincmd

import (
	"context"
	"slices"
	"strings"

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

// checkOwnership returns an error if any of the topics could belong to an application with a similar ID. The absence of
// such a group proves nothing, because groups expire, get deleted and are hidden by ACLs. Omitting those topics instead
// could leave a part of the application's state behind. A dry run only warns.
func checkOwnership(ctx context.Context, s *subcommand.Session, application string, topics []string) error {
	groups, err := s.Admin().Groups(ctx)
	if err != nil {
		return err
	}
	used, err := usedTopics(ctx, s.Admin(), application, groups)
	ambiguous := slices.DeleteFunc(slices.Clone(topics), func(name string) bool {
		return used[name] || nameProvesOwner(application, name)
	})
	if err != nil || len(ambiguous) == 0 {
		return err
	}
	risk := "an application with a similar ID may own " + strings.Join(ambiguous, ", ")
	if dryRun, _ := s.Command.Flags().GetBool("dry-run"); !dryRun {
		return subcommand.Usagef("%s: check the list, and name each topic with --topic", risk)
	}
	s.Log("odradek: warning: %s", risk)
	return nil
}

// nameProvesOwner reports whether the name of an internal topic fits no other application ID.
func nameProvesOwner(application, topic string) bool {
	rest := strings.TrimPrefix(topic, application+"-")
	return generatedName().MatchString(rest) || !strings.Contains(application, "-") && oneWordName().MatchString(rest)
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
