package shareleader

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/mask"
	"odradek/core/security/access"
)

// aclCache caches the ACLs of a metadata image. The connection layer cannot authorize the topics of a ShareFetch,
// because the request does not list all partitions of its session.
type aclCache struct{ access.Cache }

func (h *Host) mayRead(s *access.Subject, topic string) bool {
	rules := h.acls.Rules(h.Config, h.Committed)
	return rules == nil || rules.Allows(s, kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, topic)
}

// Masks returns the rules that omit the cached ACLs from recordings.
func Masks() []mask.Rule { return []mask.Rule{mask.Of(func(c *aclCache) { *c = aclCache{} })} }
