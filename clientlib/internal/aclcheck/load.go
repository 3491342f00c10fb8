package aclcheck

import (
	"context"
	"errors"
	"fmt"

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
	settings, err := loadSettings(ctx, admin)
	if err != nil {
		return nil, err
	}
	return New(acls, settings)
}

func loadSettings(ctx context.Context, admin *clientlib.Admin) (*access.Settings, error) {
	cluster, err := admin.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	if len(cluster.Brokers) == 0 {
		return nil, errors.New("cannot read super.users, because no broker is online; try again later")
	}
	configs, err := admin.Configs(ctx, clientlib.BrokerResource(cluster.Brokers[0].ID), "super.users",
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
