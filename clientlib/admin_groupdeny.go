package clientlib

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/access"
)

// CheckGroupDeny fails if one of the ACLs is a DENY for a group, and only some brokers would enforce it. Apache Kafka
// and releases before 0.5.0 store that ACL and then ignore it. CreateACLs makes this check, because its request may
// reach only such nodes.
func (a *Admin) CheckGroupDeny(ctx context.Context, acls ...ACL) error {
	if !slices.ContainsFunc(acls, func(acl ACL) bool {
		return access.DeniesGroup(&image.AccessControlEntryRecord{Principal: acl.Principal,
			PermissionType: int8(acl.Permission)})
	}) {
		return nil
	}
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return err
	}
	for _, b := range cluster.Brokers { // only Odradek's brokers know which brokers are Kafka's
		brokers, known, err := a.registeredAt(ctx, proto.Broker(b.ID))
		if err != nil && !errors.Is(err, proto.ErrUnsupported) {
			return err
		}
		if i := slices.IndexFunc(brokers, func(r Registered) bool { return r.Kafka }); i >= 0 {
			return &proto.Error{Op: "CreateAcls", Partition: -1, Code: errcode.PolicyViolation,
				Message: fmt.Sprintf("broker %d runs Apache Kafka, which would ignore a DENY ACL for a group, so "+
					"nothing was changed", brokers[i].ID),
				Hint: "deny each member instead, or migrate that broker first"}
		}
		if known {
			break
		}
	}
	return a.checkUniformGroupSupport(ctx, cluster.Brokers)
}

// checkUniformGroupSupport fails if one broker enforces ACLs for groups and another ignores them. It skips brokers that
// do not respond, so that an outage cannot prevent a DENY.
func (a *Admin) checkUniformGroupSupport(ctx context.Context, brokers []Broker) error {
	if len(brokers) < 2 {
		return nil
	}
	ctx, cancel := a.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	enforces, ignores := make([]bool, len(brokers)), make([]bool, len(brokers))
	var requests sync.WaitGroup
	for i, b := range brokers {
		requests.Go(func() {
			if ok, err := a.EnforcesGroups(ctx, b.ID); err == nil {
				enforces[i], ignores[i] = ok, !ok
			}
		})
	}
	requests.Wait()
	if i := slices.Index(ignores, true); i >= 0 && slices.Contains(enforces, true) {
		return &proto.Error{Op: "CreateAcls", Partition: -1, Code: errcode.PolicyViolation,
			Message: fmt.Sprintf("broker %d ignores ACLs for groups, so nothing was changed", brokers[i].ID),
			Hint:    "deny each member instead, or first run this release with authorizer.class.name on that broker"}
	}
	return nil
}

// EnforcesGroups reports whether a broker applies ACLs for groups. Apache Kafka and earlier releases only store them.
// The request requires DESCRIBE permission on the cluster.
func (a *Admin) EnforcesGroups(ctx context.Context, broker int32) (bool, error) {
	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would list all replicas
	req.UnknownTags.Set(access.GroupsTag, nil)
	resp, from, err := ask[*kmsg.DescribeLogDirsResponse](ctx, a, req, proto.Broker(broker), nil)
	if err == nil {
		err = refusal("DescribeLogDirs", "", -1, from, resp.ErrorCode, nil)
	}
	if err != nil {
		return false, err
	}
	_, enforces := api.Tagged(&resp.UnknownTags, access.GroupsTag)
	return enforces, nil
}
