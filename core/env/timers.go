package env

// TimerKey names a deadline.
type TimerKey struct {
	Kind TimerKind
	ID   uint64
}

func Key(kind TimerKind, id uint64) TimerKey { return TimerKey{kind, id} }

type TimerKind uint8

const (
	TimerProduce     TimerKind = iota + 1 // a produce's timeout.ms
	TimerFetch                            // a parked fetch's max_wait_ms
	TimerReply                            // a reply that waits for the metadata log
	TimerRetention                        // the next look for segments to delete
	TimerFlush                            // flush.ms of a relaxed partition
	TimerSnapshot                         // the next snapshot of the metadata by time
	TimerPoints                           // the next pass of checkpoints
	TimerMarks                            // the next look for high watermarks that moved
	TimerQuorum                           // what the metadata quorum waits for
	TimerFollow                           // a parked fetch of metadata
	TimerLife                             // the next registration or heartbeat
	TimerDirectories                      // where partitions lie is reported again
	TimerLeave                            // a stop waits no longer for others to lead
	TimerSessions                         // a broker's session is over
	TimerRebalance                        // leaderships go back to first replicas
	TimerTokens                           // delegation tokens that have expired are removed
	TimerForward                          // a forwarded request is sent again
	TimerAutoCreated                      // topics are made and not seen here
	TimerFetcher                          // a fetcher's next try
	TimerISR                              // the next look for followers that lag
	TimerDelete                           // a DeleteRecords has waited for its replicas
	TimerAlter                            // an AlterPartition is to be sent again
	TimerJoining                          // a start has waited for the controllers for long
	TimerShard                            // a timer of a coordinator
	TimerCommitted                        // an answer of a coordinator has waited for its commit
	TimerMarkers                          // a WriteTxnMarkers has waited for its partitions
	TimerVerify                           // a coordinator of transactions is asked again
	TimerCleaning                         // the next look for a log to compact
	TimerProducers                        // the next look for producers that are silent
	TimerPurge                            // file.delete.delay.ms of a deletion
	TimerMoves                            // moves between directories that could not go on
	TimerScrub                            // the next piece to read, or the next look for one
	TimerMend                             // a mend has paused

	TimerShareRequest   // a ShareFetch or ShareAcknowledge has waited long enough
	TimerSharePartition // a lock, delay or retry of a share partition

	TimerTier   // work on the object store
	TimerBackup // a restore point

	TimerMirrorAppend // a MirrorAppend has waited for its commit
)

// OfOne reports whether a deadline is that of one request, log or client. The others come again and
// again.
func (k TimerKind) OfOne() bool {
	switch k {
	case TimerProduce, TimerFetch, TimerReply, TimerFlush, TimerFollow, TimerForward, TimerAutoCreated, TimerDelete,
		TimerShard, TimerMarkers, TimerVerify, TimerPurge, TimerMirrorAppend:
		return true
	}
	return false
}

// Waiting is how many of one kind a part keeps for clients.
type Waiting struct {
	Count int
	What  string
}
