package clientlib

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
)

// CheckGroupDeny fails if one of the ACLs is a DENY for a group, and the cluster has both Odradek and Apache Kafka
// brokers. Kafka would store that ACL and then ignore it. CreateACLs makes this check, because its request may reach no
// Odradek node.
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
