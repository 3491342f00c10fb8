package aclcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

const (
	superUsersKey = "super.users"
	everyoneKey   = "allow.everyone.if.no.acl.found"

	// nextBrokerAfter is how long LoadAuthorizer waits for a broker before it also asks the next one.
	nextBrokerAfter = 300 * time.Millisecond
)

// Authorizer has a broker's authorizer properties.
type Authorizer struct {
	access.Settings

	// These fields are set if the broker reports that super.users or allow.everyone.if.no.acl.found is configured but
	// hides the value, as Apache Kafka does.
	SuperUsersUnknown, EveryoneUnknown bool
}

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
	authorizer, err := authorizerAt(ctx, admin, []clientlib.Broker{{ID: broker}})
	if err != nil {
		return nil, err
	}
	if ignored {
		acls = slices.DeleteFunc(acls, func(a clientlib.ACL) bool {
			_, _, isMembership := a.Membership()
			return isMembership
		})
	}
	c, err := New(acls, &authorizer.Settings)
	if err == nil {
		c.GroupsIgnored = ignored
	}
	return c, err
}

// FindGroupSupport returns the ID of a broker that enforces ACLs for groups, or of any broker if none does. ignored is
// true if every broker is known to ignore those ACLs.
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

// LoadAuthorizer reads the properties of the first broker that responds. It requires DESCRIBE_CONFIGS permission on the
// cluster.
func LoadAuthorizer(ctx context.Context, admin *clientlib.Admin) (*Authorizer, error) {
	cluster, err := admin.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	return authorizerAt(ctx, admin, cluster.Brokers)
}

func authorizerAt(ctx context.Context, admin *clientlib.Admin, brokers []clientlib.Broker) (*Authorizer, error) {
	configs, err := firstResponse(ctx, brokers,
		func(ctx context.Context, broker int32) ([]clientlib.ConfigEntry, error) {
			return admin.Configs(ctx, clientlib.BrokerResource(broker), superUsersKey, everyoneKey,
				config.GroupsClaimKey, config.GroupsAttributeKey)
		})
	if err != nil {
		return nil, err
	}
	return authorizerOf(configs)
}

func authorizerOf(configs []clientlib.ConfigEntry) (*Authorizer, error) {
	given, hidden := map[string]string{}, map[string]bool{}
	for _, c := range configs {
		if c.Value != nil {
			given[c.Name] = *c.Value
		} else {
			hidden[c.Name] = c.Sensitive
		}
	}
	settings, bad := access.ReadSettings(given[superUsersKey], given[everyoneKey] == "true")
	if bad != "" {
		return nil, fmt.Errorf("cannot parse the entry %q in the broker's super.users", bad)
	}
	settings.CredentialGroups = given[config.GroupsClaimKey] != "" || given[config.GroupsAttributeKey] != ""
	return &Authorizer{*settings, hidden[superUsersKey], hidden[everyoneKey]}, nil
}

// firstResponse queries the brokers one after another and returns the first usable response. One broker is not enough,
// because the metadata lists a failed broker until the controller fences it.
func firstResponse(ctx context.Context, brokers []clientlib.Broker,
	ask func(context.Context, int32) ([]clientlib.ConfigEntry, error),
) ([]clientlib.ConfigEntry, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type response struct {
		configs []clientlib.ConfigEntry
		err     error
	}
	responses := make(chan response, len(brokers))
	last := response{err: errors.New("cannot read super.users, because no broker is online; try again later")}
	for asked, failed := 0, 0; failed < len(brokers); {
		var next <-chan time.Time
		if asked < len(brokers) {
			go func(broker int32) {
				configs, err := ask(ctx, broker)
				responses <- response{configs, err}
			}(brokers[asked].ID)
			asked, next = asked+1, time.After(nextBrokerAfter)
		}
		select {
		case <-next:
		case last = <-responses:
			if last.err == nil || clientlib.Code(last.err) == errcode.ClusterAuthorizationFailed {
				return last.configs, last.err
			}
			failed++
		}
	}
	return nil, last.err
}
