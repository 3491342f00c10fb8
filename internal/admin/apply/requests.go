package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security"
	"odradek/core/security/quota"
	"odradek/internal/admin/apply/plan"
	"odradek/internal/admin/retention/live"
)

// request sends one request for changes of the same kind and action, and returns the broker's
// error for each rejected change by its name. With validate, it changes nothing.
type request func(ctx context.Context, changes []plan.Change, validate bool) (rejections, error)

type rejections map[string]error

// mutate sends a request that the controller executes. results extracts the outcome of each change.
func mutate[R kmsg.Response](ctx context.Context, c *Cluster, req kmsg.Request,
	results func(resp R, into rejections)) (rejections, error) {
	read := func(resp kmsg.Response) rejections {
		into := rejections{}
		results(resp.(R), into)
		return into
	}
	resp, err := c.Client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Controller(),
		Refused: func(resp kmsg.Response) errcode.Code {
			for _, err := range read(resp) {
				if clientlib.Code(err) == errcode.NotController {
					return errcode.NotController
				}
			}
			return errcode.None
		}})
	if err != nil {
		return nil, err
	}
	return read(resp), nil
}

// byTopic splits the joined errors of an Admin method. An error without a topic fails the request.
func byTopic(err error) (rejections, error) {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return nil, err
	}
	rejected := rejections{}
	for _, one := range joined.Unwrap() {
		var e *proto.Error
		if !errors.As(one, &e) || e.Topic == "" {
			return nil, err
		}
		rejected[e.Topic] = one
	}
	return rejected, nil
}

func (c *Cluster) createTopics(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	var topics []clientlib.NewTopic
	for _, change := range changes {
		t := clientlib.NewTopic{Name: change.Name, Partitions: change.Partitions,
			ReplicationFactor: change.ReplicationFactor}
		for _, f := range change.Values {
			t.Configs = append(t.Configs, clientlib.ConfigValue{Name: f.Name, Value: *f.To})
		}
		topics = append(topics, t)
	}
	_, err := c.Client.Admin().CreateTopics(ctx, validate, topics...)
	return byTopic(err)
}

func (c *Cluster) alterConfigs(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	req := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: validate}
	for _, change := range changes {
		r := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic,
			ResourceName: change.Name}
		for _, f := range change.Values {
			entry := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: f.Name, Value: f.To}
			if f.To == nil {
				entry.Op = kmsg.IncrementalAlterConfigOpDelete
			}
			r.Configs = append(r.Configs, entry)
		}
		if len(r.Configs) > 0 {
			req.Resources = append(req.Resources, r)
		}
	}
	if len(req.Resources) == 0 {
		return nil, nil
	}
	return mutate(ctx, c, req, func(resp *kmsg.IncrementalAlterConfigsResponse, into rejections) {
		for _, r := range resp.Resources {
			into[r.ResourceName] = brokerError("IncrementalAlterConfigs", r.ResourceName, r.ErrorCode, r.ErrorMessage)
		}
	})
}

func (c *Cluster) createPartitions(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	req := kmsg.NewPtrCreatePartitionsRequest()
	req.ValidateOnly = validate
	for _, change := range changes {
		if change.Partitions != 0 {
			req.Topics = append(req.Topics,
				kmsg.CreatePartitionsRequestTopic{Topic: change.Name, Count: change.Partitions})
		}
	}
	if len(req.Topics) == 0 {
		return nil, nil
	}
	return mutate(ctx, c, req, func(resp *kmsg.CreatePartitionsResponse, into rejections) {
		for _, t := range resp.Topics {
			into[t.Topic] = brokerError("CreatePartitions", t.Topic, t.ErrorCode, t.ErrorMessage)
		}
	})
}

// deleteTopics deletes topics. DeleteTopics has no validate-only mode, so validation checks the permissions
// and the protection of the topics.
func (c *Cluster) deleteTopics(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	var names []string
	req := &kmsg.MetadataRequest{IncludeTopicAuthorizedOperations: true}
	for _, change := range changes {
		names = append(names, change.Name)
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &change.Name})
	}
	if !validate {
		_, err := c.Client.Admin().DeleteTopics(ctx, names...)
		return byTopic(err)
	}
	resp, err := send[*kmsg.MetadataResponse](ctx, c, req)
	if err != nil {
		return nil, err
	}
	rejected, err := live.Protected(ctx, c.Client, "DeleteTopics", names)
	if err != nil {
		return nil, err
	}
	for _, t := range resp.Topics {
		allowed := t.AuthorizedOperations // negative if the broker omits it
		if t.Topic != nil && t.ErrorCode == 0 && allowed >= 0 && allowed&(1<<kmsg.ACLOperationDelete) == 0 {
			rejected[*t.Topic] = brokerError("DeleteTopics", *t.Topic, int16(errcode.TopicAuthorizationFailed), nil)
		}
	}
	return rejected, nil
}

// entityParts returns the parts of a quota entity as the protocol has them.
func entityParts(e plan.Entity) (parts []kmsg.AlterClientQuotasRequestEntryEntity) {
	for _, part := range [][2]string{{quota.User, e.User}, {quota.ClientID, e.ClientID}, {quota.IP, e.IP}} {
		if part[1] == plan.Default {
			parts = append(parts, kmsg.AlterClientQuotasRequestEntryEntity{Type: part[0]})
		} else if part[1] != "" {
			parts = append(parts, kmsg.AlterClientQuotasRequestEntryEntity{Type: part[0], Name: &part[1]})
		}
	}
	return parts
}

func (c *Cluster) alterQuotas(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	req := &kmsg.AlterClientQuotasRequest{ValidateOnly: validate}
	for _, change := range changes {
		entry := kmsg.AlterClientQuotasRequestEntry{Entity: entityParts(change.Entity)}
		for _, f := range change.Values {
			op := kmsg.AlterClientQuotasRequestEntryOp{Key: f.Name, Remove: f.To == nil}
			if f.To != nil {
				var err error
				if op.Value, err = strconv.ParseFloat(*f.To, 64); err != nil {
					return nil, err
				}
			}
			entry.Ops = append(entry.Ops, op)
		}
		req.Entries = append(req.Entries, entry)
	}
	return mutate(ctx, c, req, func(resp *kmsg.AlterClientQuotasResponse, into rejections) {
		for _, entry := range resp.Entries { // Kafka returns them in any order
			var e plan.Entity
			for _, part := range entry.Entity {
				setEntityPart(&e, part.Type, part.Name)
			}
			into[e.String()] = brokerError("AlterClientQuotas", "", entry.ErrorCode, entry.ErrorMessage)
		}
	})
}

// setEntityPart sets a part of a quota entity, and reports whether plan.Entity can express it.
func setEntityPart(e *plan.Entity, kind string, name *string) bool {
	field := map[string]*string{quota.User: &e.User, quota.ClientID: &e.ClientID, quota.IP: &e.IP}[kind]
	switch {
	case field == nil || name != nil && (*name == "" || *name == plan.Default):
		return false
	case name == nil:
		*field = plan.Default
	default:
		*field = *name
	}
	return true
}

func (c *Cluster) createACLs(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	if validate {
		return c.validateNewACLs(ctx, changes)
	}
	req := kmsg.NewPtrCreateACLsRequest()
	for _, change := range changes {
		a := change.ACL
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{ResourceType: a.Type, ResourceName: a.Name,
			ResourcePatternType: a.Pattern, Principal: a.Principal, Host: a.Host, Operation: a.Operation,
			PermissionType: a.Permission})
	}
	return mutate(ctx, c, req, func(resp *kmsg.CreateACLsResponse, into rejections) {
		for i, r := range resp.Results[:min(len(resp.Results), len(changes))] {
			into[changes[i].Name] = brokerError("CreateAcls", "", r.ErrorCode, r.ErrorMessage)
		}
	})
}

func (c *Cluster) deleteACLs(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
	if validate {
		return nil, c.requireClusterAlter(ctx, "DeleteAcls")
	}
	req := kmsg.NewPtrDeleteACLsRequest()
	for _, change := range changes {
		a := change.ACL // every field is set, so the filter matches only this ACL
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{ResourceType: a.Type, ResourceName: &a.Name,
			ResourcePatternType: a.Pattern, Principal: &a.Principal, Host: &a.Host, Operation: a.Operation,
			PermissionType: a.Permission})
	}
	return mutate(ctx, c, req, func(resp *kmsg.DeleteACLsResponse, into rejections) {
		for i, r := range resp.Results[:min(len(resp.Results), len(changes))] {
			into[changes[i].Name] = brokerError("DeleteAcls", "", r.ErrorCode, r.ErrorMessage)
		}
	})
}

const alterUsers = "AlterUserScramCredentials"

// deleteCredentials returns a request that deletes the credentials of one SCRAM mechanism. Each mechanism needs its own
// request, because a request can name a user only once.
func (c *Cluster) deleteCredentials(mechanism string) request {
	return func(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
		req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
		for _, change := range changes {
			if slices.Contains(change.Mechanisms, mechanism) {
				req.Deletions = append(req.Deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: change.Name,
					Mechanism: security.ScramNumber(mechanism)})
			}
		}
		if len(req.Deletions) == 0 {
			return nil, nil
		} else if validate {
			return nil, c.requireClusterAlter(ctx, alterUsers)
		}
		return mutate(ctx, c, req, func(resp *kmsg.AlterUserSCRAMCredentialsResponse, into rejections) {
			for _, r := range resp.Results {
				into[r.User] = brokerError(alterUsers, "", r.ErrorCode, r.ErrorMessage)
			}
		})
	}
}

// setPasswords returns a request that sets the passwords one user at a time. Batching would gain little, because
// hashing a password takes longer than a request.
func (c *Cluster) setPasswords(passwords Passwords) request {
	return func(ctx context.Context, changes []plan.Change, validate bool) (rejections, error) {
		if validate {
			return nil, c.requireClusterAlter(ctx, alterUsers)
		}
		for _, change := range changes {
			password := passwords[change.Name]
			if password == "" {
				return nil, fmt.Errorf("%s has no password", change.ID)
			}
			if err := c.Client.Admin().SetPassword(ctx, change.Name, password, change.Mechanisms...); err != nil {
				return nil, fmt.Errorf("%s: %w", change.ID, err)
			}
		}
		return nil, nil
	}
}

// requireClusterAlter validates a request that has no validation mode by checking its permission.
func (c *Cluster) requireClusterAlter(ctx context.Context, request string) error {
	if restricted, err := c.Client.Admin().Restricted(ctx); err != nil || !restricted {
		return err
	}
	return brokerError(request, "", int16(errcode.ClusterAuthorizationFailed), nil)
}

// validateNewACLs checks the permission, and that the cluster supports address ranges if needed.
func (c *Cluster) validateNewACLs(ctx context.Context, changes []plan.Change) (rejections, error) {
	var acls []clientlib.ACL
	for _, change := range changes {
		acls = append(acls, clientlib.ACL(change.ACL))
	}
	if err := c.Client.Admin().CheckGroupDeny(ctx, acls...); err != nil {
		return nil, err
	}
	rejected := rejections{}
	for _, change := range changes {
		if strings.Contains(change.ACL.Host, "/") {
			rejected[change.Name] = fmt.Errorf("an address range as the host requires metadata.version %d or later; "+
				"see odradek cluster features upgrade", image.MetadataVersionCIDR)
		}
	}
	if len(rejected) > 0 {
		features, err := c.Client.Admin().Features(ctx)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(features.List, func(f clientlib.Feature) bool {
			return f.Name == "metadata.version" && f.Level >= image.MetadataVersionCIDR
		}) {
			clear(rejected)
		}
	}
	return rejected, c.requireClusterAlter(ctx, "CreateAcls")
}
