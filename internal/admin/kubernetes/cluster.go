package kubernetes

import (
	"context"
	"errors"
	"slices"

	"odradek/clientlib"
)

// readNodeUsage queries how the cluster uses each node. It checks which brokers are cordoned before it lists the
// replicas, so that a cordoned broker cannot receive a replica after the listing.
func readNodeUsage(ctx context.Context, admin *clientlib.Admin, replicas int32) (map[int32]nodeUsage, error) {
	nodes := map[int32]nodeUsage{}
	update := func(id int32, change func(*nodeUsage)) {
		d := nodes[id]
		change(&d)
		nodes[id] = d
	}
	cluster, err := admin.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	for _, b := range cluster.Brokers {
		if b.ID < replicas {
			continue
		}
		dirs, err := admin.LogDirs(ctx, b.ID)
		if err != nil {
			return nil, err
		}
		open := slices.ContainsFunc(dirs, func(d clientlib.LogDir) bool { return d.Err == nil && !d.Cordoned })
		update(b.ID, func(d *nodeUsage) { d.uncordoned = open })
	}
	if restricted, err := admin.Restricted(ctx); err != nil {
		return nil, err
	} else if restricted {
		return nil, errors.New("the principal of the nodes cannot describe all topics; add it to super.users")
	}
	topics, err := admin.Topics(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			for _, id := range p.Replicas {
				update(id, func(d *nodeUsage) { d.replicas++ })
			}
		}
	}
	quorum, err := admin.Quorum(ctx)
	for _, v := range quorum.Voters {
		update(v.ID, func(d *nodeUsage) { d.voter = true })
	}
	return nodes, err
}

// dynamicDefault returns the cluster-wide dynamic value of a broker property, or "" if it has none.
func dynamicDefault(ctx context.Context, admin *clientlib.Admin, key string) (string, error) {
	entries, err := admin.Configs(ctx, clientlib.Resource{Broker: true})
	for _, e := range entries {
		if e.Name == key && e.Value != nil {
			return *e.Value, err
		}
	}
	return "", err
}
