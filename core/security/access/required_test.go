package access

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

func TestACLsBindNodeWhateverItOmits(t *testing.T) {
	img, err := image.Empty().Replay([]image.Record{
		&image.RegisterBrokerRecord{BrokerID: 2,
			Features: []image.FeatureRange{{Name: CredentialGroupsFeature, Max: 1}}},
		&image.AccessControlEntryRecord{ID: record.UUID{1}, ResourceType: int8(kmsg.ACLResourceTypeTopic),
			ResourceName: "t", PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Principal: "Group:g", Host: "*",
			Operation: int8(kmsg.ACLOperationRead), PermissionType: int8(kmsg.ACLPermissionTypeDeny)}},
		image.At{Offset: 1, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	authorizer := config.Entry{Key: "authorizer.class.name", Value: config.StandardAuthorizer}
	off := config.Entry{Key: config.AuthorizerEnableKey, Value: "false"}
	for _, c := range []struct {
		entries  []config.Entry
		refusal  string
		enforces bool
	}{
		{nil, "authorizer.class.name is not set", true},
		{[]config.Entry{{Key: authorizer.Key}}, "authorizer.class.name is not set", true},
		{[]config.Entry{authorizer}, config.GroupsClaimKey, true},
		{[]config.Entry{authorizer, {Key: config.GroupsClaimKey}}, "", true},
		{[]config.Entry{off}, "", false},
		{[]config.Entry{authorizer, off}, "", false},
	} {
		n, err := config.ParseNode(c.entries)
		if err != nil {
			t.Fatal(err)
		}
		if got := WhyNotStart(n, img); !strings.Contains(got, c.refusal) || (got == "") != (c.refusal == "") {
			t.Errorf("%v: the refusal is %q, want %q", c.entries, got, c.refusal)
		}
		if enforces := new(Cache).Rules(n, img) != nil; enforces != c.enforces {
			t.Errorf("%v: enforces is %t", c.entries, enforces)
		}
		if got := WhyNotStart(n, image.Empty()); got != "" {
			t.Errorf("%v: without ACLs, the refusal is %q", c.entries, got)
		}
	}
}
