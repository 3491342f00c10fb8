package security

import (
	"strings"
	"testing"
)

func TestKerberosRules(t *testing.T) {
	for _, c := range []struct{ rules, principal, want string }{
		{"", "ada@HOME", "ada"},
		{"DEFAULT", "kafka/host@HOME", "kafka"},
		{"DEFAULT", "ada@AWAY", "error: no rule"},
		{"DEFAULT", "ada@home", "error: no rule"},
		{"DEFAULT", "a/b/c@HOME", "error: does not have the form"},
		{"RULE:[1:$1@$0](.*@AWAY)s/@.*//, DEFAULT", "ada@AWAY", "ada"},
		{"RULE:[1:$1@$0](.*@AWAY)s/@.*//,DEFAULT", "ada@AWAY.EVIL", "error: no rule"},
		{"RULE:[1:$1@$0]", "ada@AWAY", "error: contains / or @"},
		{"RULE:[1:$1]s/.*//", "ada@HOME", "error: is empty"},
		{"RULE:[1:one],RULE:[2:$2-$1]/U", "app/web@HOME", "WEB-APP"},
		{"RULE:[1:$1]s/a/o/", "ada@HOME", "oda"},
		{"RULE:[1:$1]s/A/O/g/L", "AdA@HOME", "odo"},
		{"RULE:[1:$1](a{1,2}d.)s/(.)d/$1$1/", "ada@HOME", "aaa"},
		{"RULE:[1:$2]", "ada@HOME", "error: only to $0 through $1"},
		{"RULE:[1:$1]([)", "ada@HOME", "error: invalid rule"},
		{"DEFAULT DEFAULT", "ada@HOME", "error: invalid rule"},
		{strings.Repeat("DEFAULT,", 1001), "ada@HOME", "error: more than 1000"},
	} {
		got, err := applyKerberosRules(c.rules, c.principal)
		if cause, fails := strings.CutPrefix(c.want, "error: "); fails != (err != nil) ||
			fails && !strings.Contains(err.Error(), cause) || !fails && got != c.want {
			t.Errorf("%.60s maps %s to %q, %v; want %s", c.rules, c.principal, got, err, c.want)
		}
	}
}

func applyKerberosRules(text, principal string) (string, error) {
	rules, err := ParseKerberosRules(text)
	if err != nil {
		return "", err
	}
	name, realm, _ := strings.Cut(principal, "@")
	return rules.User(strings.Split(name, "/"), realm, "HOME")
}

func FuzzKerberosRules(f *testing.F) {
	f.Add("RULE:[2:$1@$0](.*@A)s/(.*)@.*/$1/g/L,DEFAULT", "a/b@A")
	f.Fuzz(func(t *testing.T, rules, principal string) {
		if user, err := applyKerberosRules(rules, principal); err == nil &&
			(user == "" || strings.ContainsAny(user, "/@")) {
			t.Errorf("invalid user name %q", user)
		}
	})
}
