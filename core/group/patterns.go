package group

import (
	"regexp"
	"regexp/syntax"
	"slices"

	"odradek/core/access"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/group/records"
)

// pattern is an expression by which members of a group name topics, and the topics whose whole name
// it matches. It is looked for them in the group's timer, and again when topics were made.
type pattern struct {
	expression string
	topics     []string // sorted
	version    int64    // offset of the image that was searched
	at         int64    // when, by the wall clock

	lookedAt int64 // by this coordinator; 0: not yet
	due      int64 // the next look; 0: nobody uses it
}

const patternRestMs = 10_000 // between two looks, however often topics are made

// Looking at a topic takes time with the steps of a compiled expression, of which repetitions make
// many from a few bytes. One may have as many as plain text of its length has, and these.
const patternSteps = 4_096

func (cg *consumerGroup) pattern(expression string) *pattern {
	if i := slices.IndexFunc(cg.patterns, func(p *pattern) bool { return p.expression == expression }); i >= 0 {
		return cg.patterns[i]
	}
	return nil
}

// checkPattern refuses what is no expression of RE2.
func checkPattern(expression string) *refusal {
	re, err := syntax.Parse(expression, syntax.Perl)
	if err != nil {
		return refuse(invalidRegularExpression, "SubscribedTopicRegex `%s` is not a valid regular expression: %v.", expression, err)
	}
	if most := 2*len(expression) + patternSteps; stepsOf(re) > most {
		return refuse(invalidRegularExpression,
			"SubscribedTopicRegex is too complex: its repetitions expand to %d steps, and the limit is %d.",
			stepsOf(re), most)
	}
	return nil
}

// stepsOf is about how many steps an expression has when it is compiled.
func stepsOf(re *syntax.Regexp) int {
	n := max(1, len(re.Rune))
	if re.Op == syntax.OpCharClass {
		n = 1 + len(re.Rune)/8 // one step, which looks for the place
	}
	for _, sub := range re.Sub {
		n += stepsOf(sub)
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

// usedPatterns are those of the group's members without some that go. Their expressions are the
// keys.
func (cg *consumerGroup) usedPatterns(gone []*consumerMember) map[string]bool {
	used := map[string]bool{}
	if len(cg.patterns) == 0 {
		return used
	}
	for _, m := range cg.order {
		if m.pattern != "" && !slices.Contains(gone, m) {
			used[m.pattern] = true
		}
	}
	return used
}

// unusedPatterns are the tombstones of the stored patterns that are not used.
func (cg *consumerGroup) unusedPatterns(id string, used map[string]bool) (pairs []coordinator.Pair) {
	for _, p := range cg.patterns {
		if !used[p.expression] {
			pairs = append(pairs, coordinator.Pair{Key: records.Key(records.TypeRegularExpression, id, p.expression)})
		}
	}
	return pairs
}

// resolve looks for the topics of patterns that are due, and begins another epoch if they are others
// than before. A pattern names what the first of its members that was heard may describe.
func (s *Shard) resolve(in *coordinator.In, g *group, out *coordinator.Out) {
	cg := g.consumer
	if in.Refused != errcode.None {
		return
	}
	if unused := cg.unusedPatterns(g.id, cg.usedPatterns(nil)); len(unused) > 0 { // an earlier release left them behind
		writeInParts(in, g.scope, unused, out)
	}
	for _, m := range cg.order {
		if m.subject == nil {
			continue
		}
		p := cg.pattern(m.pattern)
		if p != nil && p.due > in.Mono {
			continue
		}
		found := pattern{expression: m.pattern, version: int64(in.Image.Offset()), at: int64(in.Wall)}
		found.topics = matching(in, m.pattern, m.subject)
		pairs := []coordinator.Pair{patternPair(g.id, &found)}
		if p == nil || !slices.Equal(p.topics, found.topics) {
			pairs = append(pairs, cg.epochPair(g.id, cg.epoch+1, cg.hash))
		}
		if in.Refusal(pairs...) != errcode.None { // more topics than a batch has room for
			found.topics = nil
			pairs = []coordinator.Pair{patternPair(g.id, &found)}
		}
		cg.write(g, out, pairs...)
		p = cg.pattern(m.pattern)
		p.lookedAt, p.due = in.Mono, in.Mono+s.config.RegexRefreshMs*millisecond
	}
	for _, p := range cg.patterns {
		if p.due != 0 && p.due <= in.Mono { // nobody who has it was heard since this coordinator began
			p.due = in.Mono + patternRestMs*millisecond
		}
	}
}

// hear remembers who has a pattern.
func (m *consumerMember) hear(by *access.Subject) {
	if m.pattern == "" {
		m.subject = nil
	} else if m.subject == nil || *m.subject != *by {
		who := *by
		m.subject = &who
	}
}

// unresolved reports whether nobody knows yet which topics somebody's pattern names.
func (cg *consumerGroup) unresolved() bool {
	return slices.ContainsFunc(cg.order, func(m *consumerMember) bool {
		return m.pattern != "" && cg.pattern(m.pattern) == nil
	})
}

// resolvable reports whether the topics of somebody's pattern can be looked for now: by whose rights
// is known when the member has been heard since the group was loaded.
func (cg *consumerGroup) resolvable() bool {
	return slices.ContainsFunc(cg.order, func(m *consumerMember) bool { return m.subject != nil && cg.pattern(m.pattern) == nil })
}

// lookAgain has the topics of patterns looked for again: at once, if the last look was a while ago.
func (cg *consumerGroup) lookAgain(now int64) {
	for _, p := range cg.patterns {
		at := now + soon
		if p.lookedAt != 0 {
			at = max(at, p.lookedAt+patternRestMs*millisecond)
		}
		if p.due == 0 || p.due > at {
			p.due = at
		}
	}
}

func matching(in *coordinator.In, expression string, by *access.Subject) (names []string) {
	re, err := regexp.Compile("^(?:" + expression + ")$")
	if err != nil {
		return nil
	}
	for t := range in.Image.Topics() {
		if re.MatchString(t.Name) && in.Rules.MayDescribe(by, t.Name) {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return names
}
