package query

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/group/progress"
)

// ImplyExtensions adds the tag that requests Odradek's tagged fields to a request from Odradek's own commands. In
// releases up to cc21c4b2, these commands expect the fields without sending the tag, and can be identified only by
// their default client IDs.
func ImplyExtensions(body kmsg.Request, clientID string) {
	if clientID != "odradek" && clientID != "odradek-console" {
		return
	}
	switch req := body.(type) {
	case *kmsg.DescribeClusterRequest:
		req.UnknownTags.Set(api.TagOurs, nil)
	case *kmsg.DescribeGroupsRequest:
		req.UnknownTags.Set(progress.Tag, nil)
	}
}
