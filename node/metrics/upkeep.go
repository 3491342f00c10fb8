package metrics

// upkeep tells of scrubs, of damage and what became of it, and of moves between directories.
func (s *scrape) upkeep() {
	u, damaged := &s.upkept, int64(0)
	for id := range s.states { // any order: a sum
		damaged += flag(s.states[id].Damaged)
	}
	s.counter("odradek_scrub_bytes_total", "Bytes of sealed segments that the scrub has read.", u.ScrubbedBytes)
	s.counter("odradek_scrub_segments_total", "Segments that it has read to their end.", u.ScrubbedSegments)
	s.counter("odradek_scrub_damaged_ranges_total", "Damaged ranges of offsets that it has found.", u.ScrubFindings)
	s.counter("odradek_damaged_ranges_total", "Damaged ranges of offsets, whoever has found them.", u.DamagedRanges)
	s.gauge("odradek_damaged_replicas", "Replicas on this node of which offsets are damaged.", damaged)
	s.counter("odradek_mended_segments_total", "Damaged segments that are whole again.", u.MendedSegments)
	s.counter("odradek_mended_bytes_total", "Bytes that were fetched for them.", u.MendedBytes)
	s.counter("odradek_damaged_replicas_copied_total", "Damaged replicas that had to be copied whole.", u.CopiedAnew)
	s.counter("odradek_committed_truncations_total",
		"Times that a replica on this broker truncated committed records because its leader lacked them.",
		u.Truncations.Done)
	s.counter("odradek_committed_truncated_offsets_total",
		"Committed offsets that replicas on this broker truncated because their leaders lacked them.",
		u.Truncations.Offsets)
	s.gauge("odradek_truncation_refused_replicas",
		"Replicas on this broker that keep committed records which their leader lacks, and so cannot follow it.",
		u.Truncations.Refused)
	s.gauge("odradek_directory_moves", "Moves between the log directories of this node that have not ended.",
		int64(u.Moving))
	s.counter("odradek_directory_moves_completed_total", "Replicas that have moved to another log directory.", u.Moved)
	s.counter("odradek_directory_moves_given_up_total", "Such moves that were cancelled or failed.", u.MovesGivenUp)
	s.counter("odradek_directory_moves_bytes_total", "Bytes that were copied between log directories.", u.MovedBytes)
}
