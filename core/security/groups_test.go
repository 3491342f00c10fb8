package security

import (
	"encoding/json"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/core/security/access"
)

// groupReader returns the reader of a node with an authorizer. The settings omit the prefix authorizer.groups.
func groupReader(t *testing.T, settings string) (*GroupReader, error) {
	t.Helper()
	entries := []config.Entry{{Key: "authorizer.class.name", Value: config.StandardAuthorizer},
		{Key: "super.users", Value: "User:root"}}
	for _, setting := range strings.Fields(settings) {
		key, value, _ := strings.Cut(setting, "=")
		entries = append(entries, config.Entry{Key: "authorizer.groups." + key, Value: value})
	}
	n, err := config.ParseNode(entries)
	if err != nil {
		t.Fatal(err)
	}
	return NewGroupReader(n)
}

func TestGroupsFromClaims(t *testing.T) {
	const plain, optional = "claim=groups", "claim=groups claim.required=false"
	for _, c := range []struct {
		settings, claims string
		want             access.Groups
		err              string
	}{
		{"", `{"groups":["a"]}`, "", ""},
		{"certificate.attribute=OU", `{"groups":["a"]}`, "", ""},
		{plain, `{"groups":["b"," a ","b","CN=c,O=d"]}`, "CN=c,O=d\na\nb", ""},
		{plain, `{"groups":[]}`, "", ""},
		{plain, `{"groups":""}`, "", ""},
		{plain, `{"groups":" a "}`, "a", ""},
		{plain, `{"groups":"CN=temps,O=d"}`, "", "set " + config.GroupsDelimiterKey},
		{plain, `{"groups":"openid temps"}`, "", "set " + config.GroupsDelimiterKey},
		{plain, `{"groups":"[temps]"}`, "", "a list inside a string"},
		{plain + " claim.delimiter=comma", `{"groups":"[\"a\",\"temps\"]"}`, "", "a list inside a string"},
		{plain + " claim.delimiter=none", `{"groups":"[temps]"}`, "[temps]", ""},
		{plain + " claim.delimiter=comma", `{"groups":"Domain Users, b"}`, "Domain Users\nb", ""},
		{"claim=scope claim.delimiter=SPACE", `{"scope":"a,b  c"}`, "a,b\nc", ""},
		{plain + " claim.delimiter=none", `{"groups":"CN=c,O=d"}`, "CN=c,O=d", ""},
		{"claim=https://example.com/groups", `{"https://example.com/groups":["a"]}`, "a", ""},
		{"claim=$.realm_access.roles", `{"realm_access":{"roles":["a"]}}`, "a", ""},
		{`claim=$.r['my.client']["roles"]`, `{"r":{"my.client":{"roles":"a"}}}`, "a", ""},
		{"claim=realm_access.roles", `{"realm_access":{"roles":["a"]}}`, "", "write a nested claim as $.a.b"},
		{plain, `{}`, "", "the claim is missing"},
		{plain, `{"groups":null}`, "", "the claim is missing"},
		{optional, `{}`, "", ""},
		{"claim=$.a.b claim.required=false", `{}`, "", ""},
		{"claim=$.a.b claim.required=false", `{"a":["b"]}`, "", "is not an object"},
		{optional, `{"_claim_names":{"groups":"src1"}}`, "", "overage"},
		{optional, `{"groups":["a"],"_claim_names":{"groups":"src1"}}`, "", "overage"},
		{optional, `{"hasgroups":true}`, "", "overage"},
		{"claim=roles", `{"roles":["a"],"hasgroups":true,"_claim_names":{"groups":"src1"}}`, "a", ""},
		{optional, `{"groups":["a",1]}`, "", "not a string"},
		{optional, `{"groups":{"a":true}}`, "", "neither a string nor a list"},
		{optional, `{"groups":["a\nadmins"]}`, "", "control character"},
		{optional, `{"groups":["` + strings.Repeat("x", 513) + `"]}`, "", "the limit is 512"},
	} {
		reader, err := groupReader(t, c.settings)
		var claims map[string]any
		if err != nil || json.Unmarshal([]byte(c.claims), &claims) != nil {
			t.Fatalf("%s, %s: %v", c.settings, c.claims, err)
		}
		got, err := reader.FromClaims("alice", claims)
		if got != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s, %.80s: got %q, %v; want %q, %q", c.settings, c.claims, got, err, c.want, c.err)
		}
		if _, err := reader.FromClaims("root", claims); err != nil {
			t.Errorf("%s, %.80s: a super user is rejected: %v", c.settings, c.claims, err)
		}
	}
}

func TestInvalidClaimPaths(t *testing.T) {
	for _, path := range []string{"$", "$.", "$groups", "$..a", "$.a.", "$.a[0]", "$.a[*]", "$.*", "$['a", "$['']"} {
		_, err := groupReader(t, "claim="+path)
		if err == nil || !strings.Contains(err.Error(), config.GroupsClaimKey) {
			t.Errorf("%s: got %v", path, err)
		}
	}
}

func TestGroupsFromCertificates(t *testing.T) {
	for settings, want := range map[string]access.Groups{"": "", "claim=groups": "", "certificate.attribute=OU": "a\nb",
		"certificate.attribute=o": "acme"} {
		reader, _ := groupReader(t, settings)
		got, err := reader.FromCertificate("alice", []string{"b", "a"}, []string{"acme"})
		if got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", settings, got, err, want)
		}
		_, err = reader.FromCertificate("alice", []string{"a\x00"}, []string{"a\x00"})
		if (err != nil) != (want != "") {
			t.Errorf("%s: an invalid name: got %v", settings, err)
		}
	}
}
