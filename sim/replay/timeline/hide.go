package timeline

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/core/config"
)

// quotedPattern matches the quoted text in a timeline: names of clients and groups, and strings that clients sent.
// locations matches addresses and paths.
var (
	quotedPattern   = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	locationPattern = regexp.MustCompile(`[^\s="]*[/\\][^\s;,]*|\b\d+\.\d+\.\d+\.\d+\b`)
	wordPattern     = regexp.MustCompile(`[A-Za-z0-9._-]+`)
	partitionSuffix = regexp.MustCompile(`-\d+$`)
)

// HideNames replaces the names of topics, groups, clients, hosts and paths, so that the timeline can be shared. It also
// removes the raw events and the details of the nodes' log lines.
func (s *Story) HideNames() {
	aliases := map[string]string{}
	alias := func(name, kind string) string {
		if aliases[kind+name] == "" {
			aliases[kind+name] = fmt.Sprintf("%s%d", kind, len(aliases)+1)
		}
		return aliases[kind+name]
	}
	topics := map[string]bool{}
	for _, h := range s.Happenings {
		topics[h.Topic] = true
	}
	for t := range s.Shape.Image.Topics() {
		topics[t.Name] = true
	}
	maps.DeleteFunc(topics, func(name string, _ bool) bool { return name == "" || config.InternalTopic(name) })
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		alias(topic, "topic")
	}
	hide := func(text string) string {
		text = quotedPattern.ReplaceAllStringFunc(text, func(q string) string { return `"` + alias(q, "name") + `"` })
		text = locationPattern.ReplaceAllStringFunc(text, func(p string) string { return alias(p, "place") })
		return wordPattern.ReplaceAllStringFunc(text, func(word string) string {
			if topics[word] {
				return alias(word, "topic")
			}
			if topic := partitionSuffix.ReplaceAllString(word, ""); topics[topic] {
				return alias(topic, "topic") + word[len(topic):]
			}
			return word
		})
	}
	for _, h := range s.Happenings {
		if kind, _, cut := strings.Cut(h.Text, " "); h.Kind == Told && cut && strings.Contains(h.Text, "=") {
			h.Text = kind
		}
		if h.Kind == Replay || h.Kind == Ended || h.Kind == DiskFailed {
			h.Because = ""
		}
		h.Text, h.Because, h.Lines = hide(h.Text), hide(h.Because), nil
	}
}
