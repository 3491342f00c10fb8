package security

import (
	"regexp"
	"strconv"
	"strings"
)

// NameRules maps the distinguished name of a certificate to a user name (ssl.principal.mapping.rules). Without rules,
// the name is unchanged.
type NameRules []nameRule

// nameRule is one mapping rule. A rule without a pattern is DEFAULT.
type nameRule struct {
	pattern     *regexp.Regexp
	whole       *regexp.Regexp // pattern, anchored at both ends
	replacement string
	twice       bool // Java also replaces the empty match at the end of the name
	change      func(string) string
}

const (
	namesKey     = "ssl.principal.mapping.rules"
	nameRulesMax = 1000
)

// ParseNameRules parses a comma-separated list of RULE:pattern/replacement/[LU] and DEFAULT. A backslash escapes a
// slash.
func ParseNameRules(text string) (rules NameRules, err error) {
	rest := strings.TrimSpace(text)
	for rest != "" {
		if len(rules) == nameRulesMax {
			return nil, keyErr(namesKey, "the setting %s has more than %d rules", namesKey, nameRulesMax)
		}
		var rule nameRule
		switch {
		case strings.HasPrefix(rest, "DEFAULT"):
			rest = rest[len("DEFAULT"):]
		case strings.HasPrefix(rest, "RULE:"):
			if rule, rest, err = parseNameRule(rest[len("RULE:"):]); err != nil {
				return nil, err
			}
		default:
			return nil, keyErr(namesKey, "%s: invalid rule %q: a rule must start with RULE: or be DEFAULT", namesKey,
				rest)
		}
		rules = append(rules, rule)
		if rest = strings.TrimSpace(rest); rest == "" {
			break
		}
		if rest[0] != ',' {
			return nil, keyErr(namesKey, "%s: a comma is missing before %q", namesKey, rest)
		}
		rest = strings.TrimSpace(rest[1:])
	}
	return rules, nil
}

func parseNameRule(text string) (rule nameRule, rest string, err error) {
	pattern, rest, ok := cutPart(text)
	if ok {
		rule.replacement, rest, ok = cutPart(rest)
	}
	if !ok {
		return rule, "", keyErr(namesKey,
			"%s: invalid rule %q: expected RULE:pattern/replacement/, optionally followed by L or U", namesKey, "RULE:"+
				text)
	}
	if rule.pattern, err = regexp.Compile(pattern); err != nil {
		return rule, "", keyErr(namesKey,
			"%s: invalid pattern %q (Java's lookahead and backreferences are not supported): %w", namesKey, pattern,
			err)
	}
	rule.whole = regexp.MustCompile("^(?:" + pattern + ")$")
	rule.twice = !strings.HasPrefix(pattern, "^") && rule.pattern.MatchString("")
	if rest != "" {
		switch rest[0] {
		case 'L':
			rule.change, rest = toLower, rest[1:]
		case 'U':
			rule.change, rest = toUpper, rest[1:]
		}
	}
	return rule, rest, nil
}

// cutPart splits text at the first unescaped slash.
func cutPart(text string) (part, rest string, ok bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '/':
			return text[:i], text[i+1:], true
		}
	}
	return "", "", false
}

// Apply maps a name with the first rule whose pattern matches all of it. It returns false if no rule matches.
func (rules NameRules) Apply(name string) (user string, ok bool) {
	if len(rules) == 0 {
		return name, true
	}
	for i := range rules {
		r := &rules[i]
		if r.pattern == nil {
			return name, true
		}
		if !r.whole.MatchString(name) {
			continue
		}
		if user = r.replace(name); r.change != nil {
			user = r.change(user)
		}
		return user, true
	}
	return "", false
}

// replace replaces every match, like Java's replaceAll. A pattern that matches the empty string matches once more at
// the end of the name, and $1x means group 1 followed by x.
func (r *nameRule) replace(name string) string {
	var out strings.Builder
	end := 0
	for _, m := range r.pattern.FindAllStringSubmatchIndex(name, -1) {
		out.WriteString(name[end:m[0]])
		r.expand(&out, name, m)
		end = m[1]
	}
	if r.twice && end == len(name) && name != "" {
		r.expand(&out, "", make([]int, 2*(r.pattern.NumSubexp()+1)))
	}
	out.WriteString(name[end:])
	return out.String()
}

func (r *nameRule) expand(out *strings.Builder, name string, match []int) {
	text := r.replacement
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			out.WriteByte(text[i])
		case c == '$' && i+1 < len(text) && text[i+1] >= '0' && text[i+1] <= '9':
			group, digits := 0, 0
			// The longest run of digits that is a valid group.
			for j := i + 1; j < len(text) && text[j] >= '0' && text[j] <= '9'; j++ {
				next, _ := strconv.Atoi(text[i+1 : j+1])
				if digits > 0 && next > r.pattern.NumSubexp() {
					break
				}
				group, digits = next, digits+1
			}
			if group > r.pattern.NumSubexp() { // Kafka treats it as literal text
				out.WriteString(text[i : i+1+digits])
			} else if m := match[2*group : 2*group+2]; m[0] >= 0 {
				out.WriteString(name[m[0]:m[1]])
			}
			i += digits
		default:
			out.WriteByte(c)
		}
	}
}
