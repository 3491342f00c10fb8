package follower

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// MendDue is the former name of RepairDue.
//
// Deprecated: Use RepairDue.
func (f *Follower) MendDue() { f.RepairDue() }

// MendSlice is the former name of RepairSlice.
//
// Deprecated: Use RepairSlice.
func (f *Follower) MendSlice() { f.RepairSlice() }

// OnMended is the former name of OnRepairStepDone.
//
// Deprecated: Use OnRepairStepDone.
func (f *Follower) OnMended(done *contract.Mended) { f.OnRepairStepDone(done) }

// OnMendFetched is the former name of OnRepairFetched.
//
// Deprecated: Use OnRepairFetched.
func (f *Follower) OnMendFetched(resp kmsg.Response) { f.OnRepairFetched(resp) }
