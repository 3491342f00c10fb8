package env

// TimerKey identifies a timer.
type TimerKey struct {
	Kind TimerKind
	ID   uint64
}

func Key(kind TimerKind, id uint64) TimerKey { return TimerKey{kind, id} }

type TimerKind uint8

const (
	TimerProduce     TimerKind = iota + 1 // the timeout of a Produce request
	TimerFetch                            // the maximum wait of a fetch
	TimerReply                            // a reply that waits for the metadata log
	TimerRetention                        // the next retention check
	TimerFlush                            // flush.ms of a partition that acknowledges without fsync
	TimerSnapshot                         // the next periodic metadata snapshot
	TimerPoints                           // the next checkpoint pass
	TimerMarks                            // the next check for changed high watermarks
	TimerQuorum                           // the next deadline of the metadata quorum
	TimerFollow                           // a waiting fetch of the metadata log
	TimerLife                             // the next registration or heartbeat
	TimerDirectories                      // a retry of the report of the replicas' directories
	TimerLeave                            // the timeout of a controlled shutdown
	TimerSessions                         // a broker's session expires
	TimerRebalance                        // the next preferred leader election
	TimerTokens                           // the next removal of expired delegation tokens
	TimerForward                          // a retry of a forwarded request
	TimerAutoCreated                      // the wait for created topics to become visible
	TimerFetcher                          // a fetcher's backoff
	TimerISR                              // the next check for lagging followers
	TimerDelete                           // the timeout of a DeleteRecords request
	TimerAlter                            // a retry of an AlterPartition request
	TimerJoining                          // the warning that startup is still waiting for the controllers
	TimerShard                            // a timer of a coordinator
	TimerCommitted                        // the timeout of a coordinator response that waits for its commit
	TimerMarkers                          // the timeout of a WriteTxnMarkers request
	TimerVerify                           // a retry of a transaction verification
	TimerCleaning                         // the next search for a log to compact
	TimerProducers                        // the next check for idle producers
	TimerSaveClock                        // the next write of the clock to the metadata directory
	TimerPurge                            // file.delete.delay.ms of a deletion
	TimerMoves                            // a retry of blocked moves between log directories
	TimerScrub                            // the next read or scan of the scrubber, or the retry of a verification
	TimerMend                             // the backoff of a segment repair

	TimerShareRequest   // the maximum wait of a ShareFetch or ShareAcknowledge
	TimerSharePartition // a lock, delay or retry of a share partition

	TimerTier   // work on the object store
	TimerBackup // a restore point

	TimerMirrorAppend // the timeout of a MirrorAppend that waits for its commit
	TimerMeasure      // the next measurement of disk and peer waits
	TimerBounds       // a retry of proposed bounds of deletion
)

// OfOne reports whether a timer belongs to a single request, log or client. The other timers are periodic.
func (k TimerKind) OfOne() bool {
	switch k {
	case TimerProduce, TimerFetch, TimerReply, TimerFlush, TimerFollow, TimerForward, TimerAutoCreated, TimerDelete,
		TimerShard, TimerMarkers, TimerVerify, TimerPurge, TimerMirrorAppend:
		return true
	}
	return false
}

// Waiting counts one kind of pending work in a component.
type Waiting struct {
	Count int
	What  string
}
