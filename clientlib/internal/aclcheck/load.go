package aclcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/clientlib"
	"odradek/core/access"
	"odradek/core/config"
)

// Load reads the ACLs, the stored groups and a broker's authorizer properties. It requires DESCRIBE and
// DESCRIBE_CONFIGS permission on the cluster.
func Load(ctx context.Context, admin *clientlib.Admin) (*Checker, error) {
	acls, err := admin.ACLs(ctx, clientlib.ACLFilter{})
	if err != nil {
		return nil, err
	}
	broker, ignored, err := FindGroupSupport(ctx, admin)
	if err != nil {
		return nil, err
	}
	settings, err := loadSettings(ctx, admin, broker)
	if err != nil {
		return nil, err
	}
	if ignored {
		acls = slices.DeleteFunc(acls, func(a clientlib.ACL) bool {
			_, _, isMembership := a.Membership()
			return isMembership
		})
	}
	c, err := New(acls, settings)
	if err == nil {
		c.GroupsIgnored = ignored
	}
	return c, err
}

// FindGroupSupport returns a broker that enforces ACLs for groups, or else any broker. ignored reports that every
// broker is known to ignore them.
func FindGroupSupport(ctx context.Context, admin *clientlib.Admin) (broker int32, ignored bool, err error) {
	cluster, err := admin.Cluster(ctx)
	if err != nil {
		return 0, false, err
	}
	if len(cluster.Brokers) == 0 {
		return 0, false, errors.New("cannot read the authorizer's properties, because no broker is online; try again " +
			"later")
	}
	ignored = true
	for _, b := range cluster.Brokers {
		enforces, err := admin.EnforcesGroups(ctx, b.ID)
		if enforces {
			return b.ID, false, nil
		}
		ignored = ignored && err == nil
	}
	return cluster.Brokers[0].ID, ignored, nil
}

func loadSettings(ctx context.Context, admin *clientlib.Admin, broker int32) (*access.Settings, error) {
	configs, err := admin.Configs(ctx, clientlib.BrokerResource(broker), "super.users",
		"allow.everyone.if.no.acl.found", config.GroupsClaimKey, config.GroupsAttributeKey)
	if err != nil {
		return nil, err
	}
	given := map[string]string{} // Apache Kafka returns neither value
	for _, c := range configs {
		if c.Value != nil {
			given[c.Name] = *c.Value
		}
	}
	settings, bad := access.ReadSettings(given["super.users"], given["allow.everyone.if.no.acl.found"] == "true")
	if bad != "" {
		return nil, fmt.Errorf("cannot parse the entry %q in the broker's super.users", bad)
	}
	settings.CredentialGroups = given[config.GroupsClaimKey] != "" || given[config.GroupsAttributeKey] != ""
	return settings, nil
}
