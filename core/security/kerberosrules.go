package security

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const kerberosRulesKey = "sasl.kerberos.principal.to.local.rules"

// KerberosRules map principals to user names. An empty list is equivalent to the rule DEFAULT.
type KerberosRules []kerberosRule

// kerberosRule is RULE:[components:format](filter)s/pattern/replacement/g/L, or DEFAULT if components is 0.
type kerberosRule struct {
	components int
	format     string
	filter     *regexp.Regexp // nil: every name
	global     bool
	nameRule   // the substitution and the change of case, both optional
}

// ParseKerberosRules parses a comma-separated list in the syntax of Kafka and of MIT's auth_to_local.
func ParseKerberosRules(text string) (rules KerberosRules, err error) {
	syntax := regexp.MustCompile(
		`^(?:DEFAULT|RULE:\[([1-9]):([^\]]*)\](?:\(([^)]*)\))?(s/([^/]*)/([^/]*)/(g)?)?/?([LU])?)\s*(?:,\s*|$)`)
	for rest := strings.TrimSpace(text); rest != ""; {
		parts := syntax.FindStringSubmatch(rest)
		if parts == nil {
			return nil, keyErr(kerberosRulesKey, "%s: invalid rule %.100q: expected DEFAULT or "+
				"RULE:[n:format](regex)s/pattern/replacement/, separated by commas", kerberosRulesKey, rest)
		}
		rule, err := newKerberosRule(parts)
		if err != nil {
			return nil, keyErr(kerberosRulesKey, "%s: invalid rule %.100q: %w", kerberosRulesKey, parts[0], err)
		}
		if rules, rest = append(rules, rule), rest[len(parts[0]):]; len(rules) > nameRulesMax {
			return nil, keyErr(kerberosRulesKey, "%s has more than %d rules", kerberosRulesKey, nameRulesMax)
		}
	}
	return rules, nil
}

func newKerberosRule(parts []string) (r kerberosRule, err error) {
	r.components, _ = strconv.Atoi(parts[1]) // empty for DEFAULT
	r.format, r.replacement, r.global = parts[2], parts[6], parts[7] != ""
	r.change = map[string]func(string) string{"L": toLower, "U": toUpper}[parts[8]]
	for _, after := range strings.Split(r.format, "$")[1:] {
		if after == "" || after[0] < '0' || int(after[0]-'0') > r.components {
			return r, fmt.Errorf("the format can refer only to $0 through $%d", r.components)
		}
	}
	if parts[3] != "" {
		if r.filter, err = regexp.Compile("^(?:" + parts[3] + ")$"); err != nil {
			return r, err
		}
	}
	if parts[4] != "" {
		r.pattern, err = regexp.Compile(parts[5])
	}
	return r, err
}

// User applies the first matching rule to the components and the realm of a principal.
func (rules KerberosRules) User(components []string, realm, defaultRealm string) (string, error) {
	invalid := func(name string) bool { return name == "" || strings.ContainsAny(name, "/@") }
	principal, params := strings.Join(components, "/")+"@"+realm, append([]string{realm}, components...)
	if len(components) == 0 || len(components) > 2 || slices.ContainsFunc(params, invalid) {
		return "", fmt.Errorf("the principal %.200q does not have the form NAME@REALM or NAME/HOST@REALM", principal)
	}
	if len(rules) == 0 {
		rules = KerberosRules{{}}
	}
	for i := range rules {
		if user, ok := rules[i].apply(params, defaultRealm); ok && invalid(user) {
			return "", fmt.Errorf("%s maps %.200q to %.200q, which is empty or contains / or @", kerberosRulesKey,
				principal, user)
		} else if ok {
			return user, nil
		}
	}
	return "", fmt.Errorf("no rule in %s matches %.200q; DEFAULT matches only the realm %s", kerberosRulesKey,
		principal, defaultRealm)
}

// apply returns the user name if the rule matches a principal. params holds the principal's realm, followed by its
// components.
func (r *kerberosRule) apply(params []string, defaultRealm string) (user string, ok bool) {
	if r.components == 0 {
		return params[1], params[0] == defaultRealm
	}
	if r.components != len(params)-1 {
		return "", false
	}
	pieces := strings.Split(r.format, "$")
	for i := 1; i < len(pieces); i++ {
		pieces[i] = params[pieces[i][0]-'0'] + pieces[i][1:]
	}
	if user = strings.Join(pieces, ""); r.filter != nil && !r.filter.MatchString(user) {
		return "", false
	}
	if r.pattern != nil {
		user = r.substitute(user)
	}
	if r.change != nil {
		user = r.change(user)
	}
	return user, true
}

func (r *kerberosRule) substitute(name string) string {
	match := r.pattern.FindStringSubmatchIndex(name)
	if r.global || match == nil {
		return r.replace(name)
	}
	var replacement strings.Builder
	r.expand(&replacement, name, match)
	return name[:match[0]] + replacement.String() + name[match[1]:]
}
