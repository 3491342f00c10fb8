package registry

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/core/image"
	"odradek/disk/segment/formats"
	"odradek/internal/base/system"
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

// checkStoreOwner checks whether the object store is newer than the cluster metadata, or is also used by a clone of the
// cluster. Until the operator runs odradek tier claim, such a conflict is the only sign of a restore from disk
// snapshots.
func (s *Store) checkStoreOwner(ctx context.Context) {
	const pollInterval = 20 * time.Millisecond
	if s.node.Image().TierStore().ID.IsZero() {
		return
	}
	for !s.queryStoreOwner(ctx) && s.firstOwnerCheckPending() && time.Since(s.started) < s.ownerCheckTimeout &&
		sleep(ctx, pollInterval) {
	}
}

// firstOwnerCheckPending reports whether the brokers may not have checked the object store's owner since this node
// started. They commit a new ownership token once they have verified that the store belongs to this cluster.
func (s *Store) firstOwnerCheckPending() bool {
	token := s.node.ReadyToken()
	return !token.IsZero() && s.node.Image().TierStore().Newest() == token
}

// storeEvidence returns the part of Evidence.Restore that the metadata lacks.
func (s *Store) storeEvidence() string {
	check := state.StoreCheck{Conflict: s.storeConflict.Load(), Failing: s.storeFailing.Load(),
		Timeout: int64(s.ownerCheckTimeout)}
	if s.firstOwnerCheckPending() {
		check.PendingToken, check.Age = s.node.ReadyToken().String(), int64(s.node.FirstStoreCheckAge())
	}
	return check.Restore()
}

// copiedMillis returns Evidence.CopiedMillis. A node writes meta.properties only when it formats a directory, so that
// file is a copy if it was created after its last modification.
func copiedMillis(dir string) int64 {
	const resolution = 2 * time.Second // of the coarsest modification times
	created, modified, ok := system.FileTimes(filepath.Join(dir, formats.PropertiesFile))
	if !ok || created.Sub(modified) <= resolution {
		return 0
	}
	return created.UnixMilli()
}

// queryStoreOwner requests the status of the object store and records it. It returns true if the brokers
// report a conflict or cannot use the store.
func (s *Store) queryStoreOwner(ctx context.Context) (unowned bool) {
	ctx, cancel := s.reads.WithTimeout(ctx, peerTimeout)
	defer cancel()
	status, err := s.reads.Admin().BrokerTierStatus(ctx, s.nodeID, s.cfg.Topic)
	if err == nil && !status.Conflict && status.Coordinator >= 0 && status.Coordinator != s.nodeID {
		status, err = s.reads.Admin().BrokerTierStatus(ctx, status.Coordinator, s.cfg.Topic)
	}
	if err != nil {
		return false
	}
	s.storeConflict.Store(status.Conflict)
	s.storeFailing.Store(status.StoreError != "")
	return status.Conflict || status.StoreError != "" || status.URL == ""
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
