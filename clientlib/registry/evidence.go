package registry

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/registry/state"
	"odradek/core/config"
	"odradek/core/image"
)

// evidence returns what the cluster's metadata knows about IDs that the topic may have lost.
func evidence(img *image.Image, now time.Time) state.Evidence {
	e := state.Evidence{NowMillis: now.UnixMilli()}
	for _, broker := range img.Configured(image.ResourceBroker) {
		text, _ := img.ConfigValue(image.ResourceBroker, broker, config.RegistryAssignedKey)
		if assigned, err := state.ParseAssigned(text); err == nil {
			e.Assigned = append(e.Assigned, assigned)
		}
	}
	e.Restore, _ = img.ConfigValue(image.ResourceBroker, "", config.RegistryRestoredKey)
	// After a restore from disk snapshots, the object store is claimed again, or has points of a later history.
	if claim, fork := img.TierStore().Claim, img.Backup().Fork; !claim.IsZero() || fork > 0 {
		e.Restore += fmt.Sprintf("/%s/%d", claim, fork)
	}
	return e
}

// checkStoreOwner finds out whether the object store has a later history than the metadata, or a clone. After a restore
// from disk snapshots, that is the only evidence until the operator claims the store.
func (s *Store) checkStoreOwner(ctx context.Context) {
	const pollInterval = 20 * time.Millisecond
	if s.node.Image().TierStore().ID.IsZero() {
		return
	}
	for !s.askStoreOwner(ctx) && s.firstOwnerCheckPending() && sleep(ctx, pollInterval) {
	}
}

// firstOwnerCheckPending reports whether the brokers may not have read the store since this node started. They commit
// a new token once they have found the store to be theirs.
func (s *Store) firstOwnerCheckPending() bool {
	token := s.node.ReadyToken()
	return !token.IsZero() && s.node.Image().TierStore().Newest() == token &&
		time.Since(s.started) < s.ownerCheckTimeout
}

// askStoreOwner updates storeConflict. It returns true if the brokers report a conflict or cannot use the store.
func (s *Store) askStoreOwner(ctx context.Context) (unowned bool) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	status, err := s.reads.Admin().BrokerTierStatus(ctx, s.nodeID, s.cfg.Topic)
	if err == nil && !status.Conflict && status.Coordinator >= 0 && status.Coordinator != s.nodeID {
		status, err = s.reads.Admin().BrokerTierStatus(ctx, status.Coordinator, s.cfg.Topic)
	}
	if err != nil {
		return false
	}
	s.storeConflict.Store(status.Conflict)
	return status.Conflict || status.StoreError != "" || status.URL == ""
}

// recordAssigned stores a summary of the assigned IDs in the cluster's metadata, which outlasts a loss of the topic.
// A failure does not fail the request, whose change is already visible; the next registration makes up for it.
func (s *Store) recordAssigned() {
	ctx, cancel := context.WithTimeout(s.ctx, s.catchUpTimeout)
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
	if view.Assigned() == stored || !view.Covers(stored) { // the evidence of a loss stays until the floor is raised
		return
	}
	err := s.writes.Admin().AlterConfigs(ctx, clientlib.BrokerResource(s.nodeID), false,
		clientlib.ConfigChange{Name: config.RegistryAssignedKey, Value: view.Assigned().String()})
	if err != nil && s.ctx.Err() == nil {
		s.log.Warn("schema-ids-not-recorded", "reason", err.Error())
	}
}
