package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/internal/admin/apply/manifest"
	"odradek/internal/admin/apply/plan"
)

// Read returns the part of the cluster's state that a plan needs. It requests only the kinds that
// the desired state or the prune scope mentions, so that the others require no permission.
func (c *Cluster) Read(ctx context.Context, desired plan.State, prune plan.Scope) (plan.State, error) {
	state := plan.NewState()
	var errs []error
	if names := slices.Sorted(maps.Keys(desired.Topics)); len(names)+len(prune[plan.KindTopic]) > 0 {
		errs = append(errs, c.readTopics(ctx, state, names, func(name string) bool {
			_, declared := desired.Topics[name]
			return declared
		}))
	}
	for _, kind := range []struct {
		needed int
		read   func(context.Context, plan.State) error
	}{
		{len(desired.Users) + len(prune[plan.KindUser]), c.readUsers},
		{len(desired.ACLs) + len(prune[plan.KindACL]), c.readACLs},
		{len(desired.Quotas) + len(prune[plan.KindQuota]), c.readQuotas},
	} {
		if kind.needed > 0 && onlyRejections(errs) {
			errs = append(errs, kind.read(ctx, state))
		}
	}
	mirrors := len(desired.Mirrors) + len(prune[plan.KindMirror])
	if mirrors+len(desired.Topics)+len(prune[plan.KindTopic]) > 0 && onlyRejections(errs) {
		errs = append(errs, c.readMirrors(ctx, state, mirrors > 0))
	}
	return state, errors.Join(errs...)
}

// onlyRejections reports whether all errors are error codes from a broker, which shows that the cluster is responding.
// The caller then continues, so that one run finds all missing permissions. Otherwise, each further request would wait
// for the timeout.
func onlyRejections(errs []error) bool {
	return !slices.ContainsFunc(errs, func(err error) bool { return err != nil && clientlib.Code(err) == errcode.None })
}

// Export returns all resources in a scope, or fails.
func (c *Cluster) Export(ctx context.Context, scope plan.Scope) (plan.State, error) {
	if err := c.RequireVisible(ctx, scope); err != nil {
		return plan.State{}, err
	}
	others := maps.Clone(scope)
	delete(others, plan.KindTopic)
	state, err := c.Read(ctx, plan.State{}, others)
	if rest := ignoreCodes(err, errcode.SecurityDisabled); rest != nil {
		return state, rest
	} else if err != nil {
		c.Warn("authorization is disabled on this cluster, so the export has no ACLs")
	}
	if len(scope[plan.KindTopic]) == 0 {
		return scope.Select(state), nil
	}
	err = c.readTopics(ctx, state, nil, func(name string) bool { return scope.Has(plan.KindTopic, name) })
	if err == nil && len(scope[plan.KindMirror]) == 0 {
		err = c.readMirrors(ctx, state, false)
	}
	return scope.Select(state), err
}

// readTopics lists all topics and reads the configs of the selected ones. It fails if ACLs hide
// one of the required topics, which would otherwise appear not to exist.
func (c *Cluster) readTopics(ctx context.Context, state plan.State, required []string,
	selected func(name string) bool) error {
	topics, err := c.Client.Admin().TopicsMoving(ctx)
	if err != nil {
		return err
	}
	var names []string
	add := func(topics []clientlib.Topic) {
		for _, t := range topics {
			if t.Internal || config.InternalTopic(t.Name) {
				continue
			}
			factor, uniform := replicationFactor(t)
			state.Topics[t.Name] = plan.Topic{Partitions: int32(len(t.Partitions)), ReplicationFactor: factor}
			if !selected(t.Name) {
				continue
			}
			if names = append(names, t.Name); !uniform {
				c.Warn(fmt.Sprintf("the partitions of topic %s have different numbers of replicas; using the most "+
					"common number, %d, as its replication factor", t.Name, factor))
			}
		}
	}
	add(topics)
	unlisted := slices.DeleteFunc(required, func(name string) bool { return state.Topics[name].Partitions > 0 })
	for _, batch := range nameBatches(unlisted, metadataOverhead) {
		topics, err := c.Client.Admin().Topics(ctx, batch...)
		if err = ignoreCodes(err, errcode.UnknownTopicOrPartition); err != nil {
			return err
		}
		add(topics)
	}
	for _, batch := range nameBatches(names, describeOverhead) {
		if err := c.readConfigs(ctx, state, batch); err != nil {
			return err
		}
	}
	return nil
}

// replicationFactor returns the most common replica count, without replicas that are being added.
func replicationFactor(t clientlib.Topic) (factor int16, uniform bool) {
	partitions := map[int16]int{}
	for _, p := range t.Partitions {
		n := int16(len(p.Replicas) - len(p.Adding))
		if partitions[n]++; partitions[n] > partitions[factor] {
			factor = n
		}
	}
	return factor, len(partitions) <= 1
}

func (c *Cluster) readConfigs(ctx context.Context, state plan.State, names []string) error {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range names {
		req.Resources = append(req.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	resp, err := send[*kmsg.DescribeConfigsResponse](ctx, c, req)
	if err != nil {
		return err
	}
	var errs []error
	for _, r := range resp.Resources {
		if errcode.Code(r.ErrorCode) == errcode.UnknownTopicOrPartition { // deleted since the listing
			delete(state.Topics, r.ResourceName)
			continue
		}
		errs = append(errs, brokerError("DescribeConfigs", r.ResourceName, r.ErrorCode, r.ErrorMessage))
		topic := state.Topics[r.ResourceName]
		topic.Config = map[string]string{}
		for _, entry := range r.Configs {
			switch {
			case entry.Source != kmsg.ConfigSourceDynamicTopicConfig:
			case entry.Value == nil:
				c.Warn(fmt.Sprintf("the broker hides the value of %s of topic %s, so it is treated as not set",
					entry.Name, r.ResourceName))
			default:
				topic.Config[entry.Name] = *entry.Value
			}
		}
		state.Topics[r.ResourceName] = topic
	}
	return errors.Join(errs...)
}

func (c *Cluster) readUsers(ctx context.Context, state plan.State) error {
	users, err := c.Client.Admin().Users(ctx)
	for _, user := range users {
		for _, mechanism := range user.Mechanisms {
			state.Users[user.Name] = append(state.Users[user.Name], mechanism.Name)
		}
	}
	return err
}

func (c *Cluster) readACLs(ctx context.Context, state plan.State) error {
	acls, err := c.Client.Admin().ACLs(ctx, clientlib.ACLFilter{})
	for _, a := range acls {
		state.ACLs[plan.ACL(a)] = true
	}
	return err
}

// readQuotas reads all quotas. It does not use Admin.Quotas, which reports an empty entity name as the default entity.
func (c *Cluster) readQuotas(ctx context.Context, state plan.State) error {
	resp, err := send[*kmsg.DescribeClientQuotasResponse](ctx, c, kmsg.NewPtrDescribeClientQuotasRequest())
	if err != nil {
		return err
	}
	for _, entry := range resp.Entries {
		var e plan.Entity
		expressible := true
		for _, part := range entry.Entity {
			if !setEntityPart(&e, part.Type, part.Name) {
				expressible = false
				c.Warn(fmt.Sprintf("ignoring a quota for an entity of type %q that the file format cannot express; "+
					"see odradek quota list", part.Type))
			}
		}
		if expressible && len(entry.Values) > 0 {
			state.Quotas[e] = map[string]string{}
			for _, v := range entry.Values {
				state.Quotas[e][v.Key] = manifest.FormatNumber(v.Value)
			}
		}
	}
	return brokerError("DescribeClientQuotas", "", resp.ErrorCode, resp.ErrorMessage)
}
