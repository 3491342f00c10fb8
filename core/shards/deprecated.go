package shards

// TellShards is the former name of NotifyDeletedTopics.
//
// Deprecated: Use NotifyDeletedTopics.
func (h *Host) TellShards() { h.NotifyDeletedTopics() }
