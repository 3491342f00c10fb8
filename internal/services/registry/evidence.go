package registry

import (
	"fmt"
	"strconv"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/internal/services/registry/state"
)

// readEvidence collects the information about assigned schema IDs from the cluster metadata. The registry uses it to
// avoid reusing IDs that the schemas topic has lost.
func readEvidence(img *image.Image, now time.Time) state.Evidence {
	e := state.Evidence{NowMillis: now.UnixMilli()}
	for _, broker := range img.Configured(image.ResourceBroker) {
		text, _ := img.ConfigValue(image.ResourceBroker, broker, config.RegistryAssignedKey)
		if assigned, err := state.ParseAssigned(text); err == nil {
			e.Assigned = append(e.Assigned, assigned)
		}
	}
	e.Restore, _ = img.ConfigValue(image.ResourceBroker, "", config.RegistryRestoredKey)
	// A restore from disk snapshots leaves one of two traces in the metadata: the operator has run odradek tier claim,
	// or the object store has restore points that are newer than the snapshot.
	if claim, fork := img.TierStore().Claim, img.Backup().Fork; !claim.IsZero() || fork > 0 {
		e.Restore += fmt.Sprintf("/%s/%d", claim, fork)
	}
	return e
}

// recordAssignedIDs stores a summary of the assigned schema IDs in the cluster metadata, where it survives a loss of
// the schemas topic. A failure here does not fail the request, because its change is already visible. The next
// registration stores the summary again.
func (s *Store) recordAssignedIDs() {
	ctx, cancel := s.writes.WithTimeout(s.ctx, s.catchUpTimeout)
	defer cancel()
	select {
	case s.recording <- struct{}{}:
		defer func() { <-s.recording }()
	case <-ctx.Done():
		return
	}
	view := s.View()
	text, _ := s.node.Image().ConfigValue(image.ResourceBroker, strconv.Itoa(int(s.nodeID)), config.RegistryAssignedKey)
	stored, _ := state.ParseAssigned(text)
	if view.Assigned() == stored || !view.Covers(stored) { // keep a summary that proves lost IDs until they are skipped
		return
	}
	err := s.writes.Admin().AlterConfigs(ctx, clientlib.BrokerResource(s.nodeID), false,
		clientlib.ConfigChange{Name: config.RegistryAssignedKey, Value: view.Assigned().String()})
	if err != nil && s.ctx.Err() == nil {
		s.log.Warn("schema-ids-not-recorded", "reason", err.Error())
	}
}
