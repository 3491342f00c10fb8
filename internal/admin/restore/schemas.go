package restore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
)

// markRestored makes the schema registry skip the IDs that it may have assigned after the restore point. This applies
// when the registry's topic is restored. It also applies to a full restore into a cluster that has a registry, because
// the restore point may be older than the registry's topic.
func (r *restoreRun) markRestored(ctx context.Context) error {
	admin := r.client.Admin()
	cluster, err := admin.Cluster(ctx)
	if err != nil {
		return err
	}
	topic, whole := "_schemas", false
	for _, b := range cluster.Brokers {
		// A user who may not describe configs cannot alter them either, and gets that error below.
		entries, _ := admin.Configs(ctx, clientlib.BrokerResource(b.ID), "schema.registry.topic",
			config.RegistryListenerKey)
		for _, e := range entries {
			switch {
			case e.Value == nil || *e.Value == "":
			case e.Name == config.RegistryListenerKey:
				whole = len(r.Topics) == 0
			default:
				topic = *e.Value
			}
		}
	}
	if !whole && !slices.Contains(r.topicNames(), topic) {
		return nil
	}
	mark := fmt.Sprintf("point-%d@%s", r.point.Number, time.Now().UTC().Format(time.RFC3339Nano))
	err = admin.AlterConfigs(ctx, clientlib.EveryBroker(), false,
		clientlib.ConfigChange{Name: config.RegistryRestoredKey, Value: mark})
	if err != nil && ctx.Err() == nil {
		r.warn("the schema registry may assign IDs again that it assigned after the restore point: %v; before you "+
			"register schemas, run odradek config alter --brokers %s=%s", err, config.RegistryRestoredKey, mark)
	}
	return ctx.Err()
}
