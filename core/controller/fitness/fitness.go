// Package fitness answers whether a broker may lead a partition, stay in its ISR, or receive a new replica (design
// record 124). Every decision that elects or places asks a View, so that each one knows every state of a broker.
package fitness

import (
	"slices"

	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
)

// Rank orders replicas. One leads only if no eligible replica has a lower rank.
type Rank int

// The ranks, from best to worst.
const (
	Healthy     Rank = iota
	Maintenance      // broker.demoted is set
	Slow             // demoted, but working
	Stalled          // demoted, and not working
	Full             // its log directory rejects records
	Offline          // unregistered, fenced or shutting down, or its log directory has failed; it never leads
)

// View holds all that is known about the states of the brokers.
type View struct {
	Image   *image.Image
	Demoted *demotion.Demotion
	// Full lists the full log directories. It may be nil.
	Full interface {
		Contains(record.NodeID, record.UUID) bool
	}
}

// Of returns the rank of a broker's replicas in one log directory.
func (v *View) Of(id record.NodeID, dir record.UUID) Rank {
	switch b, ok := v.Image.Broker(id); {
	case !ok || b.Fenced || b.InControlledShutdown || !image.DirOnline(dir, b.LogDirs):
		return Offline
	case v.Full != nil && v.Full.Contains(id, dir):
		return Full
	case v.Demoted.Covers(id, dir):
		return v.demotedRank(id)
	case demotion.InMaintenance(v.Image, id):
		return Maintenance
	}
	return Healthy
}

func (v *View) demotedRank(id record.NodeID) Rank {
	if v.Demoted.Find(id).Stalled {
		return Stalled
	}
	return Slow
}

// OfNew returns the rank that a new replica would have. The broker chooses its directory, and may choose a demoted one.
func (v *View) OfNew(id record.NodeID) Rank {
	rank := v.Of(id, image.DirUnassigned)
	if v.Demoted.Of(id) {
		return max(rank, v.demotedRank(id))
	}
	return rank
}

// Cordoned reports whether an operator has excluded a broker from new replicas.
func (v *View) Cordoned(id record.NodeID) bool { return config.IsCordoned(v.Image, id) }

// MayReceive reports whether automation may move a replica to a broker.
func (v *View) MayReceive(id record.NodeID) bool { return v.OfNew(id) == Healthy && !v.Cordoned(id) }

// Dispensable reports whether a replica is demoted, and the fitter members of an ISR can do without it.
func (v *View) Dispensable(id record.NodeID, isr []record.NodeID, dirOf func(record.NodeID) record.UUID, minISR int,
) bool {
	if !v.Demoted.Of(id) {
		return false
	}
	rank := v.Of(id, dirOf(id))
	if rank != Slow && rank != Stalled {
		return false
	}
	fitter := slices.DeleteFunc(slices.Clone(isr), func(other record.NodeID) bool {
		return v.Of(other, dirOf(other)) >= rank
	})
	return v.Demoted.Find(id).Spares(v.Image, fitter, minISR)
}
