package mirroring

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/mirror"
)

// A gap is state in which a mirror's cluster differs from the source, and which the mirror does not copy. Gaps are
// warnings: the commands print them, but still succeed.

// Unchecked names the state that a mirror neither copies nor compares.
const Unchecked = "a mirror does not copy or check transactional IDs, delegation tokens, passwords, users outside " +
	"SCRAM, feature levels, properties of single brokers, an external schema registry, or topics and groups " +
	"that its user may not describe"

// notSurveyed replaces the gaps while no broker knows them.
const notSurveyed = "the brokers have not compared the clusters recently: check schemas, users, ACLs, " +
	"quotas, share groups, and the configs of topics, groups and brokers yourself"

const (
	defaultSchemasTopic = "_schemas"
	namesPerGap         = 10
	configGapsShown     = 50
)

// gap formats a gap whose first verb lists names. It returns nil if there are no names.
func gap(format string, names []string, args ...any) []string {
	if len(names) == 0 {
		return nil
	}
	var shown []string
	for _, name := range names[:min(len(names), namesPerGap)] {
		shown = append(shown, printable(name))
	}
	list := strings.Join(shown, ", ")
	if more := len(names) - len(shown); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return []string{fmt.Sprintf(format, append([]any{list}, args...)...)}
}

// printable shortens a name from the source, and escapes its control characters.
func printable(name string) string {
	quoted := fmt.Sprintf("%.300q", name)
	return quoted[1 : len(quoted)-1]
}

// uncheckedGap is the gap for state that could not be compared.
func uncheckedGap(what string, err error) []string {
	return []string{fmt.Sprintf("%s are not copied, and could not be compared: %v", what, err)}
}

// gaps returns the brokers' gaps, and those that follow from the states of the topics.
func (v *mirrorView) gaps() []string {
	var uncopied []string
	for _, t := range v.selectTopics(nil) {
		if needsRejoin(t) {
			uncopied = append(uncopied, t.Name)
		}
	}
	gaps := append([]string{}, v.Coverage.Gaps...)
	if !v.Coverage.Surveyed {
		gaps = append(gaps, notSurveyed)
	}
	return append(gaps, slices.Concat(uncopiedTopicsGap(uncopied), v.markerGap(), v.unmatchedWritesGap())...)
}

// markerGap names the topics to which a promotion will append a reset marker even if they have no transactions.
func (v *mirrorView) markerGap() []string {
	marked := map[string]bool{}
	for p, log := range v.logs { // any order: fills a map
		if !log.SeparateIDs && v.topic(p.topic).ReadOnly() {
			marked[p.topic] = true
		}
	}
	return gap("a promotion or failover will append a transaction marker to these topics, because both clusters may "+
		"have assigned their producer IDs: %s; kafka-go delivers it as a record, so make such consumers skip it",
		sortedKeys(marked))
}

// unmatchedWritesGap names the declarations that hold back no group, for example because of a misspelled topic.
func (v *mirrorView) unmatchedWritesGap() []string {
	if !v.Coverage.Surveyed || v.Closed {
		return nil
	}
	var names []string
	for i := range v.Topics {
		names = append(names, v.Topics[i].Name)
	}
	return gap("these declarations of --writes match no mirrored topic: %s; if a name is wrong, the group can skip "+
		"input after a failover", v.Spec.UnmatchedWrites(names))
}

func uncopiedTopicsGap(topics []string) []string {
	return gap("the records and group offsets of these topics are not being copied: %s; after a failover, an "+
		"application that writes to them can skip input", topics)
}

// configGaps formats the topics that lack each setting.
func configGaps(topicsBySetting map[string][]string) (gaps []string) {
	settings := sortedKeys(topicsBySetting)
	shown := min(len(settings), configGapsShown)
	for _, setting := range settings[:shown] {
		gaps = append(gaps, gap("the topic config %[2]s is not copied to %[1]s; if you need it, set a value with "+
			"odradek mirror alter -c, or on the topic", topicsBySetting[setting], printable(setting))...)
	}
	return append(gaps, gap("further topic configs are not copied: %s", settings[shown:])...)
}

// uncopiedSchemas returns the source's topics that store schemas and that the mirror does not copy.
func (v *mirrorView) uncopiedSchemas(source *cluster) (names []string) {
	for _, name := range slices.Compact([]string{defaultSchemasTopic, v.Coverage.SchemasTopic}) {
		t := v.topic(name)
		if source.topics[name] != nil && (t == nil && !v.Accepts(name) || t != nil && t.State == mirror.Conflict) {
			names = append(names, name)
		}
	}
	return names
}

// topicGaps compares the topics of both clusters.
func (s *Session) topicGaps(v *mirrorView, source, local *cluster) []string {
	var unselected, fewerReplicas, unserved []string
	schemas := v.uncopiedSchemas(source)
	for _, name := range sortedKeys(source.topics) {
		t, here := v.topic(name), local.topics[name]
		switch {
		case t == nil && !v.Spec.Selects(name) && !mirror.Matches(v.Spec.Exclude, name) &&
			mirror.MatchesTopic([]string{name}, name) && !slices.Contains(schemas, name):
			unselected = append(unselected, name)
		case t != nil && here != nil && v.Spec.Replicas == 0 && here.replicas < source.topics[name].replicas:
			fewerReplicas = append(fewerReplicas, name)
		}
	}
	if v.topic(defaultSchemasTopic) != nil && v.Coverage.SchemasTopic != defaultSchemasTopic {
		unserved = []string{defaultSchemasTopic}
	}
	return slices.Concat(
		gap("the schemas in %s are not copied, so records can fail to decode or decode with the wrong schema; mirror "+
			"that topic, or use odradek schema export and import", schemas),
		gap("no broker serves the schemas in %s; set schema.registry.listener and schema.registry.topic", unserved),
		gap("these topics of the source are not selected: %s; add them to --topic or --exclude", unselected),
		gap("these topics have fewer replicas than on the source, which also limits min.insync.replicas: %s",
			fewerReplicas),
		s.localTopicsGap(v, source, local))
}

// localTopicsGap names the local topics that match the mirror's patterns, but that the source lacks. During a failback,
// these are the topics that were deleted while the standby was in service.
func (s *Session) localTopicsGap(v *mirrorView, source, local *cluster) []string {
	names := slices.DeleteFunc(sortedKeys(local.topics), func(name string) bool {
		return !v.Accepts(name) || source.topics[name] != nil || v.topic(name) != nil
	})
	if len(names) > 0 {
		views, _ := s.describeAll("") // after an error, the gap also names the topics of other mirrors
		for _, other := range views {
			names = slices.DeleteFunc(names, func(name string) bool { return other.topic(name) != nil })
		}
	}
	return gap("these topics exist only in this cluster: %s; if they were deleted on the source, delete them here too",
		names)
}

// groupGaps names the source's groups whose progress is not copied.
func (s *Session) groupGaps(v *mirrorView, source *cluster) []string {
	groups, err := s.listGroups(source, []string{"*"}, false)
	if err != nil {
		return uncheckedGap("share groups and unselected groups", err)
	}
	gaps := gap("the offsets of these groups are not selected: %s; add them to --group",
		slices.DeleteFunc(sortedKeys(groups), func(g string) bool { return mirror.Matches(v.Spec.Groups, g) }))
	if groups, err = s.listGroups(source, []string{"*"}, true); err != nil {
		return append(gaps, uncheckedGap("share groups", err)...)
	}
	return append(gaps, gap("the progress of these share groups is not copied: %s; reset their offsets before you "+
		"start them here", sortedKeys(groups))...)
}

// survey returns all gaps except those of topic configs and committed offsets, which their copying finds.
func (s *Session) survey(v *mirrorView, source *cluster) ([]string, error) {
	local, err := s.metadata(Local, nil)
	if err != nil {
		return nil, err
	}
	return slices.Concat(s.topicGaps(v, source, local), s.groupGaps(v, source), s.inventoryGaps(v, source)), nil
}

// surveyWait is how long AwaitGaps waits.
const surveyWait = 5 * second

// AwaitGaps returns the gaps of a new mirror. If its brokers need long to find them, it returns a general warning.
func AwaitGaps(s *Session, name string) []string {
	for n, deadline := 0, s.now.Mono+surveyWait; s.now.Mono < deadline; n++ {
		if v, err := s.describe(name); err == nil && v.Coverage.Surveyed {
			return v.gaps()
		}
		s.sleep(backoff(n, 200*millisecond))
	}
	return []string{notSurveyed}
}
