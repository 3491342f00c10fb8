package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/internal/admin/apply/plan"
)

// probeSuffix turns a prefix into a topic name that only the ACLs for that prefix match.
const probeSuffix = "-odradek-probe"

// RequireVisible returns an error if ACLs could hide a topic in the scope from the caller. Brokers silently omit such
// topics from a listing, but they reject a request for a specific name, whether or not the topic exists. Authorization
// depends only on the ACLs that match the name. It is therefore enough to request one name for each ACL and for each
// pattern of the scope. Brokers never filter lists of users, ACLs or quotas.
func (c *Cluster) RequireVisible(ctx context.Context, scope plan.Scope) error {
	if len(scope[plan.KindTopic]) == 0 {
		return nil
	}
	acls, unreadable := c.Client.Admin().ACLs(ctx, clientlib.ACLFilter{Type: kmsg.ACLResourceTypeTopic})
	if clientlib.Code(unreadable) == errcode.SecurityDisabled {
		return nil
	} else if err := ignoreCodes(unreadable, errcode.ClusterAuthorizationFailed); err != nil {
		return err
	}
	probes := probesFor(scope, acls)
	var errs []error
	for _, batch := range nameBatches(slices.Sorted(maps.Keys(probes)), metadataOverhead) {
		req := kmsg.NewPtrMetadataRequest()
		for _, name := range batch {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		resp, err := send[*kmsg.MetadataResponse](ctx, c, req)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			if errcode.Code(t.ErrorCode) == errcode.TopicAuthorizationFailed && t.Topic != nil {
				errs = append(errs, hiddenError(probes[*t.Topic]))
			}
		}
	}
	if len(errs) == 0 && unreadable != nil {
		c.Warn("the result may lack topics that an ACL hides from you; to rule that out, you need the DESCRIBE " +
			"permission on the cluster")
	}
	return errors.Join(errs...)
}

// probesFor returns the topic names to request, each with the pattern that it represents.
func probesFor(scope plan.Scope, acls []clientlib.ACL) map[string]plan.Pattern {
	patterns := slices.Clone(scope[plan.KindTopic])
	for _, a := range acls {
		if a.Pattern == kmsg.ACLResourcePatternTypePrefixed {
			a.Name += "*"
		}
		patterns = append(patterns, plan.Pattern(a.Name))
	}
	probes := map[string]plan.Pattern{}
	for _, pattern := range patterns {
		name, open := pattern.Prefix()
		if open && config.CheckTopicName(name+probeSuffix) == nil {
			name += probeSuffix
		}
		if scope.Has(plan.KindTopic, name) && config.CheckTopicName(name) == nil && !config.InternalTopic(name) {
			probes[name] = pattern
		}
	}
	return probes
}

func hiddenError(pattern plan.Pattern) error {
	denied := &proto.Error{Op: "Metadata", Topic: string(pattern), Partition: -1,
		Code: errcode.TopicAuthorizationFailed, Hint: "or narrow --scope to the topics that you may describe"}
	if prefix, open := pattern.Prefix(); open && prefix != "" {
		denied.Topic, denied.Hint = "*", "an ACL for the prefix "+prefix+" is enough, unless a DENY ACL applies to you"
	}
	return fmt.Errorf("ACLs hide topics that match %s from you, so the result would be incomplete: %w", pattern, denied)
}
