package timeline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"odradek/core/record"
)

// sanitize replaces control characters, so that names chosen by clients cannot move a terminal's cursor.
func sanitize(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return '?'
		}
		return r
	}, s)
}

// formatDuration formats a duration with a precision that suits its size.
func formatDuration(d time.Duration) string {
	switch {
	case d < 10*time.Millisecond:
		return fmt.Sprintf("%.1f ms", d.Seconds()*1000)
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return d.Round(time.Second).String()
}

// Clock formats a time of day.
func Clock(at time.Time) string { return at.Format("15:04:05.000") }

func formatCount(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// maxListedPartitions is the number of partitions that one line lists individually.
const maxListedPartitions = 8

// formatPartitions formats a set of partitions of a topic.
func formatPartitions(topic string, numbers []int32) string {
	if len(numbers) == 1 {
		return fmt.Sprintf("%s-%d", topic, numbers[0])
	}
	if len(numbers) > maxListedPartitions {
		return fmt.Sprintf("%d partitions of %s", len(numbers), topic)
	}
	var words []string
	for _, n := range slices.Sorted(slices.Values(numbers)) {
		words = append(words, strconv.Itoa(int(n)))
	}
	return topic + " " + strings.Join(words, ",")
}

func nodeOrNone(id record.NodeID) string {
	if id < 0 {
		return "none"
	}
	return fmt.Sprint("node ", id)
}

// Line returns the text of an event, without its time and node.
func (h *Happening) Line() string {
	if h.Count > 1 {
		return sanitize(fmt.Sprintf("%s (%d times, until %s)", h.Text, h.Count, Clock(h.Until)))
	}
	return sanitize(h.Text)
}

// Reason returns Because, sanitized for a terminal.
func (h *Happening) Reason() string { return sanitize(h.Because) }
