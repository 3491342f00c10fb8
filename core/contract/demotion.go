package contract

// LaneProbe carries the ApiVersions requests with which a broker measures its link to another one.
const LaneProbe Lane = 253

// These log events report demotions and ISR changes. Package logevents describes them.
const (
	NoteDemoted         NoteKind = "demoted"
	NoteDemotionEnded   NoteKind = "demotion-ended"
	NoteWithdrawn       NoteKind = "withdrawn"
	NoteWithdrawalEnded NoteKind = "withdrawal-ended"
	NoteISRShrunk       NoteKind = "isr-shrunk"
	NoteISRExpanded     NoteKind = "isr-expanded"
)
