package sharing

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/image"
	"odradek/core/mask"
)

// aclCache caches the ACLs of a metadata image. The connection layer cannot authorize the topics of a ShareFetch,
// because the request does not list all partitions of its session.
type aclCache struct {
	rules *access.Rules // nil if no authorizer is configured
	of    *image.Image
}

func (h *Host) mayRead(s *access.Subject, topic string) bool {
	c := &h.acls
	if c.of != h.Committed {
		if c.of == nil || !c.of.SameACLs(h.Committed) {
			if settings, _ := access.SettingsOf(h.Config); settings != nil {
				c.rules = access.NewRules(settings, h.Committed, true)
			}
		}
		c.of = h.Committed
	}
	return c.rules == nil || c.rules.Allows(s, kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, topic)
}

// Masks returns the rules that omit the cached ACLs from recordings.
func Masks() []mask.Rule { return []mask.Rule{mask.Of(func(c *aclCache) { *c = aclCache{} })} }
