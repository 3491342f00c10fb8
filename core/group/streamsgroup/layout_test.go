package streamsgroup

import (
	"fmt"
	"strings"
	"testing"
)

func topics(names ...string) (list []InternalTopic) {
	for _, name := range names {
		list = append(list, InternalTopic{Name: name})
	}
	return list
}

// outcome summarizes a layout: its error, its status with the missing topics, or its task counts.
func outcome(l *Layout) (text string) {
	if l.Waits != nil {
		text = fmt.Sprintf("%v %s;", l.Waits.Code, l.Waits.Detail)
	}
	for _, t := range l.Missing {
		text += fmt.Sprintf(" %s=%d", t.Name, t.Partitions)
	}
	for _, s := range l.Subtopologies {
		text += fmt.Sprintf(" %s:%d", s.ID, s.Tasks)
	}
	return l.Invalid + text
}

func TestConfigure(t *testing.T) {
	existing := map[string]int32{"two": 2, "five": 5, "three": 3, "huge": MaxTasks + 1}
	both := []Copartition{{Sources: []int16{0}, RepartitionSources: []int16{0}}}
	writer := Subtopology{ID: "0", Sources: []string{"two", "five"}, RepartitionSinks: []string{"r"}}
	for name, c := range map[string]struct {
		topology []Subtopology
		want     string
	}{
		"a task for each partition of the largest input": {[]Subtopology{writer}, " 0:5"},
		"missing sources": {[]Subtopology{{Sources: []string{"d", "two", "c", "b", "a"}}},
			"MISSING_SOURCE_TOPICS Source topics a, b, c and 1 additional topics are missing."},
		"derived counts": {[]Subtopology{{ID: "1", RepartitionSources: topics("r"), Changelogs: topics("c")}, writer},
			"MISSING_INTERNAL_TOPICS Internal topics are missing: c, r; c=5 r=5"},
		"a fixed count": {[]Subtopology{writer,
			{ID: "1", RepartitionSources: []InternalTopic{{Name: "r", Partitions: 7}}}}, "; r=7"},
		"a source decides its copartition group": {[]Subtopology{writer,
			{ID: "1", Sources: []string{"three"}, RepartitionSources: topics("r"), Copartitions: both}}, "; r=3"},
		"a fixed count against a source": {[]Subtopology{writer, {ID: "1", Sources: []string{"three"},
			RepartitionSources: []InternalTopic{{Name: "r", Partitions: 7}}, Copartitions: both}},
			"INCORRECTLY_PARTITIONED_TOPICS Number of partitions [7] of repartition topic [r]"},
		"the largest repartition topic decides": {[]Subtopology{writer,
			{ID: "1", Sources: []string{"two"}, RepartitionSinks: []string{"s"}}, {ID: "2",
				RepartitionSources: topics("s", "r"),
				Copartitions:       []Copartition{{RepartitionSources: []int16{0, 1}}}}}, "; r=5 s=5"},
		"sources that differ": {[]Subtopology{{Sources: []string{"two", "five"},
			Copartitions: []Copartition{{Sources: []int16{0, 1}}}}}, "number of partitions: [{five=5, two=2}]"},
		"a foreign-key join": {[]Subtopology{
			{ID: "0", Sources: []string{"two"}, RepartitionSources: topics("response"),
				RepartitionSinks: []string{"request"}, Copartitions: both},
			{ID: "1", Sources: []string{"five"}, RepartitionSources: topics("request"),
				RepartitionSinks: []string{"response"}, Copartitions: both}}, "; request=5 response=2"},
		"a changelog of another size": {[]Subtopology{{Sources: []string{"two"}, Changelogs: topics("three")}},
			"Existing topic three has different number of partitions: expected 2, found 3"},
		"a source that is its own changelog": {[]Subtopology{{ID: "0", Sources: []string{"two"},
			Changelogs: topics("two")}}, " 0:2"},
		"a cycle without a source": {[]Subtopology{{RepartitionSources: topics("r"), RepartitionSinks: []string{"r"}}},
			"no source topic leads to it"},
		"an unwritten repartition topic": {[]Subtopology{{RepartitionSources: topics("r")}}, "no subtopology writes"},
		"no input":                       {[]Subtopology{{ID: "0"}}, "has no source topic"},
		"a repeated ID":                  {[]Subtopology{writer, writer}, "two subtopologies with the ID 0"},
		"a wrong index":                  {[]Subtopology{{Copartitions: both}}, "refers to no topic"},
		"too many subtopologies":         {make([]Subtopology, MaxSubtopologies+1), "the limit is 1000"},
		"too many topics":                {[]Subtopology{{Sources: make([]string, MaxTopics+1)}}, "the limit is 20000"},
		"too many tasks":                 {[]Subtopology{{Sources: []string{"huge"}}}, "the limit is 50000"},
	} {
		l := Configure(&Topology{Subtopologies: c.topology}, func(topic string) int32 { return existing[topic] })
		if got := outcome(l); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
