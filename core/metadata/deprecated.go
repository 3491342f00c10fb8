package metadata

// TellVoters is the former name of LogVoters.
//
// Deprecated: Use LogVoters.
func (l *Log) TellVoters() { l.LogVoters() }
