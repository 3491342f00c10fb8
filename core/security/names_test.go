package security

import (
	"strings"
	"testing"
)

// The expected results are those of Kafka's SslPrincipalMapper.
func TestNameRules(t *testing.T) {
	const name = "CN=Alice,OU=ops,O=Acme,C=DE"
	for _, c := range []struct{ rules, name, want string }{
		{"", name, name},
		{"DEFAULT", name, name},
		{`RULE:^CN=(.*?),OU=ops.*$/$1/`, name, "Alice"},
		{`RULE:^CN=(.*?),OU=ops.*$/$1/L`, name, "alice"},
		{`RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/U`, name, "ALICE@OPS"},
		{`RULE:^CN=(.*?),OU=dev.*$/$1/ , DEFAULT`, name, name},
		{`RULE:^CN=(.*?),OU=dev.*$/$1/, RULE:^CN=([^,]*).*$/$1x/L`, name, "alicex"},
		{`RULE:.*/a/`, name, "aa"},
		{`RULE:^CN=(.*?),.*$/$2$1/`, name, "$2Alice"},
		{`RULE:^CN=(.*?)\/(.*?)$/$1\/$2/`, "CN=a/b", "a/b"},
		{`RULE:^CN=Bob$/b/`, name, ""},
		{`RULE:^CN=(.*)$/$1/L`, "CN=ADM\u0130N", "admi\u0307n"}, // must not map to "admin"
		{`RULE:^CN=(.*)$/$1/L`, "CN=\u0391\u03a3 \u03a3\u0391", "\u03b1\u03c2 \u03c3\u03b1"},
		{`RULE:^CN=(.*)$/$1/U`, "CN=Stra\u00dfe \ufb01x \u01f0", "STRASSE FIX J\u030c"},
	} {
		rules, err := ParseNameRules(c.rules)
		if err != nil {
			t.Errorf("%s: %v", c.rules, err)
			continue
		}
		if got, ok := rules.Apply(c.name); got != c.want || ok != (c.want != "") {
			t.Errorf("%s returns %q for %s, want %q", c.rules, got, c.name, c.want)
		}
	}
	for text, want := range map[string]string{"DEFAULTS": "comma is missing", "RULE:a/b": "expected RULE:pattern",
		"x": "must start with RULE:", `RULE:(?=a)b/c/`: "lookahead",
		strings.Repeat("DEFAULT,", nameRulesMax+1): "more than"} { // any order: independent cases
		if _, err := ParseNameRules(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %q", text, err, want)
		}
	}
}
