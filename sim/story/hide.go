package story

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"odradek/core/config"
)

// quoted finds what the story has in quotes: names of clients and groups, and what clients have said.
// places finds addresses and paths.
var (
	quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	places = regexp.MustCompile(`[^\s="]*[/\\][^\s;,]*|\b\d+\.\d+\.\d+\.\d+\b`)
	words  = regexp.MustCompile(`[A-Za-z0-9._-]+`)
	number = regexp.MustCompile(`-\d+$`)
)

// HideNames gives topics, groups, clients, hosts and paths other names, so that the story may be shown
// to strangers. Events are left out, and so are the details of the lines of the nodes' logs.
func (s *Story) HideNames() {
	others := map[string]string{}
	other := func(name, kind string) string {
		if others[kind+name] == "" {
			others[kind+name] = fmt.Sprintf("%s%d", kind, len(others)+1)
		}
		return others[kind+name]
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
		other(topic, "topic")
	}
	hide := func(text string) string {
		text = quoted.ReplaceAllStringFunc(text, func(q string) string { return `"` + other(q, "name") + `"` })
		text = places.ReplaceAllStringFunc(text, func(p string) string { return other(p, "place") })
		return words.ReplaceAllStringFunc(text, func(word string) string {
			if topics[word] {
				return other(word, "topic")
			}
			if topic := number.ReplaceAllString(word, ""); topics[topic] {
				return other(topic, "topic") + word[len(topic):]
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
