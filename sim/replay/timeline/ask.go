package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/internal/base/input/quantity"
)

// Question describes a symptom that a user wants explained.
type Question struct {
	Subject string    // a partition, topic, group or node; "" matches all
	Kinds   []Kind    // nil matches the events that clients noticed or, if there are none, any change
	At      time.Time // zero means any time
}

// clientVisible lists the kinds of events that clients notice, the most informative first.
var clientVisible = []Kind{Missing, Refused, Rejected, Lost, Slow, Rebalances, Removed, JoinWaits, Leads, OutOfSync}

// symptoms maps the words that a user can type after "why" to kinds of events.
var symptoms = map[string][]Kind{
	"refused": {Refused, Rejected}, "slow": {Slow, JoinWaits}, "leader": {Leads}, "isr": {OutOfSync},
	"rebalance": {Rebalances, Removed}, "lost": {Missing, Lost, Cut}, "waited": {Slow, JoinWaits, Idle},
	"fenced": {Fenced},
}

// SymptomWords lists the symptom words for help texts.
const SymptomWords = "refused, slow, waited, leader, isr, rebalance, lost, fenced"

// ParseQuestion parses the arguments after "why".
func ParseQuestion(words []string) (q Question, err error) {
	for i := 0; i < len(words); i++ {
		word := strings.TrimSpace(words[i])
		kinds, isSymptom := symptoms[strings.ToLower(word)]
		switch lower := strings.ToLower(word); {
		case isSymptom && q.Kinds == nil:
			q.Kinds = kinds
		case q.Subject != "":
			return q, fmt.Errorf("invalid arguments \"why %s\": specify at most one partition, topic, group or node, "+
				"and at most one of %s",
				sanitize(strings.Join(words, " ")), SymptomWords)
		case lower == "node" && i+1 < len(words):
			i++
			q.Subject = "node-" + words[i]
		case (lower == "group" || lower == "topic") && i+1 < len(words):
			i++
			q.Subject = words[i]
		default:
			q.Subject = word
		}
	}
	return q, nil
}

// About reports whether the event concerns the given partition, topic, group or node.
func (h *Happening) About(subject string) bool {
	if subject == "" || subject == h.Topic || subject == h.Group {
		return true
	}
	at := strings.LastIndexByte(subject, '-')
	number, err := strconv.ParseInt(subject[at+1:], 10, 32)
	switch {
	case at < 0 || err != nil:
		return false
	case strings.EqualFold(subject[:at], "node") && (int64(h.Node) == number || int64(h.Other) == number):
		return true
	}
	return subject[:at] == h.Topic && slices.Contains(h.Partitions, int32(number))
}

// timeTolerance is how far an event may be from the time that the user specifies.
const timeTolerance = 2 * time.Second

// Answer returns the causal chains for a question, one for each distinct symptom, the most informative first.
func (s *Story) Answer(q Question) (chains []Chain) {
	kinds := q.Kinds
	if kinds == nil {
		kinds = clientVisible
	}
	found := s.find(q, kinds)
	if len(found) == 0 && q.Kinds == nil {
		found = s.find(q, []Kind{Fenced, Ended, Unanswered, StoodStill, DiskFull, DiskFailed, DiskSlow, Cut, InSync})
	}
	type end struct {
		kind   Kind
		detail string
		at     time.Time
	}
	explained, partOfChain := map[end]bool{}, map[*Happening]bool{}
	for _, h := range found {
		chain := s.Why(h)
		last := chain[len(chain)-1]
		key := end{h.Kind, h.Code.String() + h.Group + last.Text, last.At}
		if len(chain) == 1 || last.Kind == 0 {
			key.at = time.Time{}
		}
		if explained[key] || partOfChain[h] {
			continue
		}
		explained[key], chains = true, append(chains, chain)
		for _, link := range chain {
			partOfChain[link] = true
		}
	}
	// Chains with a cause come first.
	slices.SortStableFunc(chains, func(a, b Chain) int { return min(len(b), 2) - min(len(a), 2) })
	return chains
}

// find returns the events that match a question near its time or, if there are none, the last one before it.
func (s *Story) find(q Question, kinds []Kind) (found []*Happening) {
	var last *Happening
	for _, h := range s.Happenings {
		if !slices.Contains(kinds, h.Kind) || !h.About(q.Subject) || h.Quiet && q.Kinds == nil {
			continue
		}
		if q.At.IsZero() || h.At.Before(q.At.Add(timeTolerance)) && h.Until.After(q.At.Add(-timeTolerance)) {
			found = append(found, h)
		}
		if h.At.Before(q.At) {
			last = h
		}
	}
	if len(found) == 0 && last != nil {
		return []*Happening{last}
	}
	slices.SortStableFunc(found, func(a, b *Happening) int {
		internal := func(h *Happening) int { return len(h.Topic) - len(strings.TrimPrefix(h.Topic, "__")) }
		return cmp.Or(slices.Index(kinds, a.Kind)-slices.Index(kinds, b.Kind), internal(a)-internal(b))
	})
	return found
}

// ParseTime parses a time as it appears in a log or a timeline. A time without a date refers to the last day on which
// the recordings include it.
func (s *Story) ParseTime(text string) (time.Time, error) {
	from, to := s.Span()
	at, form, err := quantity.ParseTime(text, to, time.Local)
	if err != nil {
		return at, fmt.Errorf("invalid time %q: use the form 02:38:36.517 or 2026-03-14 02:38:36, or -5m for five "+
			"minutes before the end of the recordings", text)
	}
	if form == quantity.TimeOfDay && at.Before(from) && at.Day() != to.Local().Day() {
		at = at.AddDate(0, 0, 1) // No recorded day includes it, so it is after their end.
	}
	return at, nil
}
