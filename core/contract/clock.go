package contract

// These log events report the comparison of a node's wall clock with those of the other nodes.
const (
	// NoteClockWrong reports that this node's clock disagrees with the majority, which pauses deletion by time.
	NoteClockWrong NoteKind = "clock-wrong"
	// NoteClocksDisputed reports that no majority of the clocks agrees, which pauses deletion by time.
	NoteClocksDisputed NoteKind = "clocks-disputed"
	// NoteClockAccepted reports that deletion by time resumes.
	NoteClockAccepted NoteKind = "clock-accepted"
)
