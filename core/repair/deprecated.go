package repair

import "odradek/core/record"

// LookMs is the former name of ScanIntervalMs.
//
// Deprecated: Use ScanIntervalMs.
const LookMs = ScanIntervalMs

// BeginLook is the former name of BeginScan.
//
// Deprecated: Use BeginScan.
func (s *Scrubber) BeginLook(now record.UnixMillis, periodMs int64) { s.BeginScan(now, periodMs) }
