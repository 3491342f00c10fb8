package trouble

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/security/access"
)

const groupACLsPage = "docs/operations/group-acls.md"

// The tagged fields of a DescribeLogDirs response that hold GroupDenyGaps, each as a sequence of 32-bit broker IDs.
const (
	ignoringTag   = access.GroupsTag
	sourcelessTag = 10_086
)

// GroupDenyGaps lists the brokers that do not enforce the DENY ACLs of user groups.
type GroupDenyGaps struct {
	Ignoring   []int32 // these brokers ignore ACLs for groups
	Sourceless []int32 // these brokers read no groups from tokens or certificates, although others do
}

// AddTo adds the gaps to a broker's response. asked is true if the request had the tagged field ignoringTag. In that
// case the response always has that field too, even if there is no gap, which shows the client that the broker enforces
// ACLs for groups.
func (g *GroupDenyGaps) AddTo(resp *kmsg.DescribeLogDirsResponse, asked bool) {
	encode := func(ids []int32) (data []byte) {
		for _, id := range ids {
			data = binary.BigEndian.AppendUint32(data, uint32(id))
		}
		return data
	}
	if asked || len(g.Ignoring) > 0 {
		resp.UnknownTags.Set(ignoringTag, encode(g.Ignoring))
	}
	if len(g.Sourceless) > 0 {
		resp.UnknownTags.Set(sourcelessTag, encode(g.Sourceless))
	}
}

// Merge adds the gaps that a broker's response reports.
func (g *GroupDenyGaps) Merge(resp *kmsg.DescribeLogDirsResponse) {
	lists := map[uint32]*[]int32{ignoringTag: &g.Ignoring, sourcelessTag: &g.Sourceless}
	resp.UnknownTags.Each(func(tag uint32, data []byte) {
		for ids := lists[tag]; ids != nil && len(data) >= 4; data = data[4:] {
			id := int32(binary.BigEndian.Uint32(data))
			if i, found := slices.BinarySearch(*ids, id); !found {
				*ids = slices.Insert(*ids, i, id)
			}
		}
	})
}

// Troubles returns a Trouble for each gap. A broker that reads no groups from credentials gets the lowest urgency,
// because that state is normal during a rolling restart that adds or removes the setting, and the restart waits for a
// healthy cluster.
func (g *GroupDenyGaps) Troubles() (list []Trouble) {
	for _, id := range g.Ignoring { // Broker stays unset, because this does not explain the broker's other findings
		list = append(list, Trouble{Urgency: Now, Broker: -1, Key: fmt.Sprint("group-deny ", id),
			Text:   fmt.Sprintf("broker %d ignores the cluster's DENY ACLs for groups", id),
			Effect: "members of these groups keep their other permissions on that broker",
			Next:   groupACLsPage + "#mixed-clusters-upgrades-and-rollback"})
	}
	for _, id := range g.Sourceless {
		list = append(list, Trouble{Urgency: Watch, Broker: -1, Key: fmt.Sprint("group-source ", id),
			Text:   fmt.Sprintf("broker %d reads no groups from tokens or certificates, but other brokers do", id),
			Effect: "that broker applies DENY ACLs for groups only to stored members",
			Next:   groupACLsPage + "#read-groups-from-an-oidc-claim"})
	}
	return list
}
