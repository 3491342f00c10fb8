package replica

import (
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// VoidCleaning is the former name of DiscardCleaning.
//
// Deprecated: Use DiscardCleaning.
func (l *Logs) VoidCleaning(id stream.ID) { l.DiscardCleaning(id) }

// IsNews is the former name of IsNewCorruption.
//
// Deprecated: Use IsNewCorruption.
func (r *Replica) IsNews(lost contract.OffsetRange) bool { return r.IsNewCorruption(lost) }

// Mended is the former name of SwapInRepaired.
//
// Deprecated: Use SwapInRepaired.
func (l *Logs) Mended(rep *Replica, s *contract.Swapped) { l.SwapInRepaired(rep, s) }

// Whole is the former name of IntactEnd.
//
// Deprecated: Use IntactEnd.
func (r *Replica) Whole(from, end record.Offset) record.Offset { return r.IntactEnd(from, end) }

// LostAbove is the former name of ForgetLostAbove.
//
// Deprecated: Use ForgetLostAbove.
func (r *Replica) LostAbove(end record.Offset) { r.ForgetLostAbove(end) }

// WishedDir is the former name of RequestedDir.
//
// Deprecated: Use RequestedDir.
func (l *Logs) WishedDir(topic string, partition int32) (stream.DirID, bool) {
	return l.RequestedDir(topic, partition)
}

// TakeWished is the former name of TakeWithRequestedDir.
//
// Deprecated: Use TakeWithRequestedDir.
func (l *Logs) TakeWished() []stream.ID { return l.TakeWithRequestedDir() }
