package sharing

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/image"
	"odradek/core/mask"
)

// aclCache holds the rules of an image. The connection cannot authorize the topics of a ShareFetch,
// because the request does not name all partitions of its session.
type aclCache struct {
	rules *access.Rules // nil: there is no authorizer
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

// Masks omit the cached ACLs from recordings.
func Masks() []mask.Rule { return []mask.Rule{mask.Of(func(c *aclCache) { *c = aclCache{} })} }
