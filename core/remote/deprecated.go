package remote

import "odradek/core/tier/tiermsg"

// Claim makes this cluster the owner of its store ID, with the default options.
//
// Deprecated: Use Manage with the action tiermsg.Claim.
func (h *Host) Claim() { h.beginClaim(tiermsg.Options{}, false) }
