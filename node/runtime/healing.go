package runtime

import (
	"odradek/core/controller/demotion"
	"odradek/internal/base/trouble"
)

// SetHealingReporter sets the function that returns the status of self-healing, or nil while that is off. The function
// must not block.
func (n *Node) SetHealingReporter(report func() *trouble.Healing) { n.health.healing.Store(&report) }

func (n *Node) healingStatus() *trouble.Healing {
	if report := n.health.healing.Load(); report != nil {
		return (*report)()
	}
	return nil
}

// Demoted returns the cluster's demotions, or nil.
func (n *Node) Demoted() *demotion.Demotion {
	if s := n.health.demotion.Load(); s != nil {
		return s.Demoted
	}
	return nil
}

// MayLackMetadata reports whether Image may be more than a few seconds behind the active controller.
func (n *Node) MayLackMetadata() bool {
	return n.health.lacksController() || n.metadataStallTrouble() != nil || n.withdrawalTrouble() != nil
}

// DeletionsPaused reports whether this broker applies neither retention nor compaction.
func (n *Node) DeletionsPaused() bool { return n.health.deletionsPaused.Load() }
