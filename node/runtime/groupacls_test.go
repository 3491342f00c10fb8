package runtime

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
	"odradek/internal/base/trouble"
)

func TestGroupDenyGaps(t *testing.T) {
	stored := []image.FeatureRange{{Name: access.GroupACLsFeature, Max: 1}}
	claims := append([]image.FeatureRange{{Name: access.CredentialGroupsFeature, Max: 1}}, stored...)
	member := access.MembershipRecord("tim", "temps")
	deny := member
	deny.Principal, deny.PermissionType = "Group:temps", int8(kmsg.ACLPermissionTypeDeny)
	type acls = []image.AccessControlEntryRecord
	type brokers = [][]image.FeatureRange
	for name, c := range map[string]struct {
		brokers              brokers
		acls                 acls
		ignoring, sourceless []int32
	}{
		"all enforce":        {brokers{stored, stored}, acls{deny, member}, nil, nil},
		"no DENY":            {brokers{claims, stored, nil}, acls{member}, nil, nil},
		"no source":          {brokers{stored, nil}, acls{deny}, nil, nil},
		"a stored group":     {brokers{stored, nil, nil}, acls{deny, member}, []int32{1, 2}, nil},
		"different features": {brokers{claims, stored, nil}, acls{deny}, []int32{2}, []int32{1}},
	} {
		var records []image.Record
		for id, features := range c.brokers {
			records = append(records, &image.RegisterBrokerRecord{BrokerID: record.NodeID(id), Features: features})
		}
		for i, a := range c.acls {
			a.ID = record.UUID{1, byte(i)}
			records = append(records, &a)
		}
		img, err := image.Empty().Replay(records, image.At{})
		if err != nil {
			t.Fatal(err)
		}
		var resp kmsg.DescribeLogDirsResponse
		var got trouble.GroupDenyGaps
		new(groupDenyGaps(img)).AddTo(&resp, false)
		got.Merge(&resp)
		got.Merge(&resp) // each broker reports the same gaps
		if !reflect.DeepEqual(got, trouble.GroupDenyGaps{Ignoring: c.ignoring, Sourceless: c.sourceless}) {
			t.Errorf("%s: got %+v, want %v and %v", name, got, c.ignoring, c.sourceless)
		}
		cfg, err := config.ParseNode(nil)
		if err != nil {
			t.Fatal(err)
		}
		n := &Node{cfg: cfg}
		n.image.Store(img)
		if problems := n.Assess(); !reflect.DeepEqual(problems, got.Troubles()) {
			t.Errorf("%s: the node's metrics count %+v, but the health check reports %+v", name, problems,
				got.Troubles())
		}
	}
}
