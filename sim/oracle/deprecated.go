package oracle

import (
	"odradek/clientlib/proto"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Copies is the former name of CatchUp.
//
// Deprecated: Use CatchUp.
type Copies = CatchUp

// NewCopies is the former name of NewCatchUp.
//
// Deprecated: Use NewCatchUp.
func NewCopies(run Run, rate int64) *CatchUp { return NewCatchUp(run, rate) }

// Differ is the former name of DescribeDivergence.
//
// Deprecated: Use DescribeDivergence.
func Differ(img *image.Image, logs []*Logs, cores []Core) (text string) {
	return DescribeDivergence(img, logs, cores)
}

// CheckGivenUp is the former name of CheckTakenOffline.
//
// Deprecated: Use CheckTakenOffline.
func (l *Logs) CheckGivenUp(s *Step, d *Directory) { l.CheckTakenOffline(s, d) }

// CheckPassedOver is the former name of CheckIOErrorHandled.
//
// Deprecated: Use CheckIOErrorHandled.
func (l *Logs) CheckPassedOver(d *Directory, failed string) { l.CheckIOErrorHandled(d, failed) }

// CheckCleanMark is the former name of CheckCleanShutdownMarker.
//
// Deprecated: Use CheckCleanShutdownMarker.
func (l *Logs) CheckCleanMark(path string, existed, clean bool) {
	l.CheckCleanShutdownMarker(path, existed, clean)
}

// LookForZeros is the former name of MarkPreallocatedZeros.
//
// Deprecated: Use MarkPreallocatedZeros.
func (l *Logs) LookForZeros(dir string) { l.MarkPreallocatedZeros(dir) }

// CheckMirror is the former name of CheckViewMatchesFiles.
//
// Deprecated: Use CheckViewMatchesFiles.
func (l *Logs) CheckMirror(d *Directory, c Core, done, queue []contract.DiskOp, swapped map[stream.ID]int) {
	l.CheckViewMatchesFiles(d, c, done, queue, swapped)
}

// Judge is the former name of CheckFinalRead.
//
// Deprecated: Use CheckFinalRead.
func (l *Records) Judge() { l.CheckFinalRead() }

// KeptMs is the former name of LongRetentionMs.
//
// Deprecated: Use LongRetentionMs.
const KeptMs = LongRetentionMs

// Reign is the former name of CoordinatorTerm.
//
// Deprecated: Use CoordinatorTerm.
type Reign = CoordinatorTerm

// ReignOf is the former name of CoordinatorTermOf.
//
// Deprecated: Use CoordinatorTermOf.
func (l *Groups) ReignOf(node record.NodeID, life uint32, group string) CoordinatorTerm {
	return l.CoordinatorTermOf(node, life, group)
}

// Asked is the former name of GroupRequest.
//
// Deprecated: Use GroupRequest.
type Asked = GroupRequest

// PosedAt is the former name of ClaimedByCorruptHeader.
//
// Deprecated: Use ClaimedByCorruptHeader.
func (p *Partition) PosedAt(offset record.Offset) (to record.Offset, ok bool) {
	return p.ClaimedByCorruptHeader(offset)
}

// Powers is the former name of PowerLosses.
//
// Deprecated: Use PowerLosses.
func (l *Records) Powers() int { return l.PowerLosses() }

// Give is the former name of RecordProduced.
//
// Deprecated: Use RecordProduced.
func (l *Records) Give(client int, id uint64, partition int32, m *proto.Message) {
	l.RecordProduced(client, id, partition, m)
}

// Remade is the former name of ReplicaRecopied.
//
// Deprecated: Use ReplicaRecopied.
func (r *Replicas) Remade(id record.NodeID, partition string) { r.ReplicaRecopied(id, partition) }

// Spare is the former name of HasOtherCopy.
//
// Deprecated: Use HasOtherCopy.
func (r *Replicas) Spare(id stream.ID, b Batch, except record.NodeID) bool {
	return r.HasOtherCopy(id, b, except)
}

// Answers is the former name of Responses.
//
// Deprecated: Use Responses.
type Answers = Responses

// NewAnswers is the former name of NewResponses.
//
// Deprecated: Use NewResponses.
func NewAnswers(run Run, logs *Logs, replicas *Replicas, txns *Txns) *Responses {
	return NewResponses(run, logs, replicas)
}

// Moment is the former name of Conditions.
//
// Deprecated: Use Conditions.
type Moment = Conditions

// InQuestion is the former name of PossibleVoterSets.
//
// Deprecated: Use PossibleVoterSets.
func (q *Quorum) InQuestion() []Voters { return q.PossibleVoterSets() }
