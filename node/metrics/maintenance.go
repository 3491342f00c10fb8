package metrics

// maintenance exports the metrics of scrubbing, corruption and its repair, and replica moves between log directories.
func (s *scrape) maintenance() {
	u, damaged := &s.upkept, int64(0)
	for id := range s.states { // any order: a sum
		damaged += flag(s.states[id].Damaged)
	}
	s.counter("odradek_scrub_bytes_total",
		"Bytes of closed segments that the background scrub has checked for corruption.", u.ScrubbedBytes)
	s.counter("odradek_scrub_segments_total",
		"Segments that the background scrub has checked completely for corruption.", u.ScrubbedSegments)
	s.counter("odradek_scrub_damaged_ranges_total", "Corrupt offset ranges that the background scrub has found.",
		u.ScrubFindings)
	s.counter("odradek_damaged_ranges_total",
		"Corrupt offset ranges found on this broker, by the background scrub or by any other read.", u.DamagedRanges)
	s.gauge("odradek_damaged_replicas", "Number of replicas on this broker that contain corrupt records.", damaged)
	s.counter("odradek_mended_segments_total",
		"Corrupt segments that this broker has repaired with data from the leader.", u.MendedSegments)
	s.counter("odradek_mended_bytes_total", "Bytes fetched from the leader to repair corrupt segments.", u.MendedBytes)
	s.counter("odradek_damaged_replicas_copied_total",
		"Corrupt replicas that this broker could not repair in place and copied again from the leader.", u.CopiedAnew)
	s.counter("odradek_committed_truncations_total",
		"Times that a replica on this broker truncated committed records because its leader lacked them.",
		u.Truncations.Done)
	s.counter("odradek_committed_truncated_offsets_total",
		"Committed offsets that replicas on this broker truncated because their leaders lacked them.",
		u.Truncations.Offsets)
	s.gauge("odradek_truncation_refused_replicas",
		"Number of replicas on this broker that cannot follow their leader, because they hold committed records that "+
			"the leader lacks.",
		u.Truncations.Refused)
	s.gauge("odradek_deletions_paused", "1 if retention and compaction are paused on this broker, otherwise 0.",
		flag(u.DeletionsPaused))
	s.gauge("odradek_directory_moves",
		"Number of replica moves between this broker's log directories that are in progress.",
		int64(u.Moving))
	s.counter("odradek_directory_moves_completed_total",
		"Completed replica moves between this broker's log directories.", u.Moved)
	s.counter("odradek_directory_moves_given_up_total",
		"Replica moves between this broker's log directories that were cancelled or failed.", u.MovesGivenUp)
	s.counter("odradek_directory_moves_bytes_total",
		"Bytes copied for replica moves between this broker's log directories.", u.MovedBytes)
}
