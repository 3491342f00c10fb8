package group

import (
	"regexp"
	"regexp/syntax"
	"slices"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
	"odradek/core/security/access"
)

// pattern is a subscribed regular expression, with the topics whose full name it matches. The group's timer resolves it
// periodically, and after topics are created.
type pattern struct {
	expression string
	topics     []string // sorted
	version    int64    // offset of the metadata image that was searched
	at         int64    // the wall-clock time of that search

	resolvedAt int64 // when this coordinator last resolved it, or 0
	due        int64 // when to resolve it next, or 0 if it is unused
}

const minPatternRefreshMs = 10_000 // the minimum time between refreshes after topic creations

// maxExtraInstructions limits the size of a compiled expression, which determines the cost of matching. Repetitions can
// expand a few bytes into many instructions. An expression may have two instructions per byte, plus this many.
const maxExtraInstructions = 4_096

func (cg *consumerGroup) pattern(expression string) *pattern {
	if i := slices.IndexFunc(cg.patterns, func(p *pattern) bool { return p.expression == expression }); i >= 0 {
		return cg.patterns[i]
	}
	return nil
}

// checkPattern rejects an expression that is not valid RE2 or is too complex.
func checkPattern(expression string) *rejection {
	re, err := syntax.Parse(expression, syntax.Perl)
	if err != nil {
		return reject(invalidRegularExpression, "SubscribedTopicRegex `%s` is not a valid regular expression: %v.",
			expression, err)
	}
	if limit := 2*len(expression) + maxExtraInstructions; estimateInstructions(re) > limit {
		return reject(invalidRegularExpression,
			"SubscribedTopicRegex is too complex: its repetitions expand to %d steps, and the limit is %d.",
			estimateInstructions(re), limit)
	}
	return nil
}

// estimateInstructions estimates the number of instructions of the compiled expression.
func estimateInstructions(re *syntax.Regexp) int {
	n := max(1, len(re.Rune))
	if re.Op == syntax.OpCharClass {
		n = 1 + len(re.Rune)/8 // one instruction that searches the ranges
	}
	for _, sub := range re.Sub {
		n += estimateInstructions(sub)
	}
	if re.Op == syntax.OpRepeat {
		n *= max(1, re.Min, re.Max)
	}
	return n
}

func (cg *consumerGroup) replayPattern(expression string, r *records.RegularExpression) {
	p := cg.pattern(expression)
	if p == nil {
		p = &pattern{expression: expression}
		cg.patterns = append(cg.patterns, p)
		slices.SortFunc(cg.patterns, func(a, b *pattern) int {
			if a.expression < b.expression {
				return -1
			}
			return 1
		})
	}
	p.topics, p.version, p.at = r.Topics, r.Version, r.Timestamp
	slices.Sort(p.topics)
}

func patternPair(id string, p *pattern) coordinator.Pair {
	v := records.RegularExpression{Topics: p.topics, Version: p.version, Timestamp: p.at}
	key := records.Key(records.TypeRegularExpression, id, p.expression)
	return coordinator.Pair{Key: key, Value: records.Encode(&v)}
}

// usedPatterns returns the set of expressions that the members use, excluding the members in gone.
func (cg *consumerGroup) usedPatterns(gone []*consumerMember) map[string]bool {
	used := map[string]bool{}
	if len(cg.patterns) == 0 {
		return used
	}
	for _, m := range cg.members {
		if m.pattern != "" && !slices.Contains(gone, m) {
			used[m.pattern] = true
		}
	}
	return used
}

// unusedPatterns returns tombstones for the stored patterns that are not in use.
func (cg *consumerGroup) unusedPatterns(id string, used map[string]bool) (pairs []coordinator.Pair) {
	for _, p := range cg.patterns {
		if !used[p.expression] {
			pairs = append(pairs, coordinator.Pair{Key: records.Key(records.TypeRegularExpression, id, p.expression)})
		}
	}
	return pairs
}

// resolvePatterns matches the patterns that are due against the topics, and bumps the group epoch if a result has
// changed. It authorizes the topics with the principal of the first subscriber that has sent a heartbeat to this
// coordinator: the pattern matches only topics that this principal may describe.
func (s *Shard) resolvePatterns(in *coordinator.In, g *group, out *coordinator.Out) {
	cg := g.consumer
	if in.Refused != errcode.None {
		return
	}
	if unused := cg.unusedPatterns(g.id, cg.usedPatterns(nil)); len(unused) > 0 { // an earlier release left them behind
		writeInParts(in, g.scope, unused, out)
	}
	for _, m := range cg.members {
		if m.subject == nil {
			continue
		}
		p := cg.pattern(m.pattern)
		if p != nil && p.due > in.Mono {
			continue
		}
		found := pattern{expression: m.pattern, version: int64(in.Image.Offset()), at: int64(in.Wall)}
		found.topics = matchingTopics(in, m.pattern, m.subject)
		pairs := []coordinator.Pair{patternPair(g.id, &found)}
		if p == nil || !slices.Equal(p.topics, found.topics) {
			pairs = append(pairs, cg.epochPair(g.id, cg.epoch+1, cg.hash))
		}
		if in.Refusal(pairs...) != errcode.None { // the matching topics exceed the batch size
			found.topics = nil
			pairs = []coordinator.Pair{patternPair(g.id, &found)}
		}
		cg.write(g, out, pairs...)
		p = cg.pattern(m.pattern)
		p.resolvedAt, p.due = in.Mono, in.Mono+s.config.RegexRefreshMs*millisecond
	}
	for _, p := range cg.patterns {
		if p.due != 0 && p.due <= in.Mono { // no subscriber has sent a heartbeat to this coordinator
			p.due = in.Mono + minPatternRefreshMs*millisecond
		}
	}
}

// setSubject remembers the principal of a member that subscribes by pattern.
func (m *consumerMember) setSubject(subject *access.Subject) {
	if m.pattern == "" {
		m.subject = nil
	} else if m.subject == nil || *m.subject != *subject {
		who := *subject
		m.subject = &who
	}
}

// unresolved reports whether a member's pattern has not been resolved yet.
func (cg *consumerGroup) unresolved() bool {
	return slices.ContainsFunc(cg.members, func(m *consumerMember) bool {
		return m.pattern != "" && cg.pattern(m.pattern) == nil
	})
}

// resolvable reports whether an unresolved pattern can be resolved now. That needs the member's principal, which is
// known after its first heartbeat to this coordinator.
func (cg *consumerGroup) resolvable() bool {
	return slices.ContainsFunc(cg.members,
		func(m *consumerMember) bool { return m.subject != nil && cg.pattern(m.pattern) == nil })
}

// scheduleRefresh schedules all patterns to be resolved again, but no sooner than minPatternRefreshMs after the last
// time.
func (cg *consumerGroup) scheduleRefresh(now int64) {
	for _, p := range cg.patterns {
		at := now + soon
		if p.resolvedAt != 0 {
			at = max(at, p.resolvedAt+minPatternRefreshMs*millisecond)
		}
		if p.due == 0 || p.due > at {
			p.due = at
		}
	}
}

func matchingTopics(in *coordinator.In, expression string, subject *access.Subject) (names []string) {
	re, err := regexp.Compile("^(?:" + expression + ")$")
	if err != nil {
		return nil
	}
	for t := range in.Image.Topics() {
		if re.MatchString(t.Name) && in.Rules.MayDescribe(subject, t.Name) {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return names
}
