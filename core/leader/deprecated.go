package leader

import "odradek/core/stream"

// TakeGivenUp is the former name of TakeFailedReplicas.
//
// Deprecated: Use TakeFailedReplicas.
func (l *Leader) TakeGivenUp() []stream.ID { return l.TakeFailedReplicas() }
