package remote

import "odradek/core/tier/tiermsg"

// Lowering tier.Feature removes the store ID from the metadata, and the next use of the store creates a new one. The
// owner token of the earlier ID is unknown under the new one, where it would look like the token of another cluster.

// followStoreID discards what this broker has read or requested for an earlier store ID.
func (h *Host) followStoreID() {
	earlier := h.storeID
	if h.storeID = h.Committed.TierStore().ID; earlier == h.storeID || earlier.IsZero() {
		return
	}
	h.owner.reset()
	h.beginOwnershipWait()
	o := &h.outbox
	o.next, o.dirty, o.sentIsObsolete, o.refusal = tiermsg.AlterTierRequest{}, false, o.sent != nil, ""
}
