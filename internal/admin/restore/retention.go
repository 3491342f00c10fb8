package restore

import (
	"context"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/admin/restore/plan"
)

// warnOfDeletions warns if the default retention settings of a broker will delete the restored data.
func (r *restoreRun) warnOfDeletions(ctx context.Context, brokers []clientlib.TierStatus) error {
	if r.defaults(nil)[config.DeletionPausedKey] == "true" {
		r.warn("the restore point has %s=true, so the target applies no retention or compaction until you run: "+
			"odradek config alter --brokers --delete %[1]s", config.DeletionPausedKey)
	}
	if len(r.plan.Topics) == 0 {
		return nil
	}
	now, seen := record.UnixMillis(time.Now().UnixMilli()), map[string]bool{}
	for _, b := range brokers {
		entries, err := r.client.Admin().Configs(ctx, clientlib.BrokerResource(b.Broker), plan.DefaultKeys()...)
		if err != nil {
			r.warn("cannot check whether the target's default retention deletes restored records: %v", err)
			return ctx.Err()
		}
		warnings, err := r.plan.DeletionWarnings(ctx, r.point, r.defaults(entries), now)
		if err != nil {
			return err
		}
		for _, text := range warnings {
			if !seen[text] {
				seen[text] = true
				r.warn("%s", text)
			}
		}
	}
	return nil
}

// defaults adds the restored cluster-wide defaults to a broker's properties. They override only static values.
func (r *restoreRun) defaults(entries []clientlib.ConfigEntry) plan.Defaults {
	d, dynamic := plan.Defaults{}, map[string]bool{}
	for _, e := range entries {
		if e.Value != nil {
			d[e.Name] = *e.Value
		}
		dynamic[e.Name] = e.Source == "DYNAMIC_BROKER_CONFIG" || e.Source == "DYNAMIC_DEFAULT_BROKER_CONFIG"
	}
	for _, setting := range r.plan.Settings {
		if c, ok := setting.(*image.ConfigRecord); ok && c.ResourceType == image.ResourceBroker && !dynamic[c.Name] {
			d[c.Name] = *c.Value
		}
	}
	return d
}
