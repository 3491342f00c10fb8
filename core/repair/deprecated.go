package repair

import "odradek/core/record"

// LookMs is the former name of ScanIntervalMs.
//
// Deprecated: Use ScanIntervalMs.
func LookMs(periodMs int64) int64 { return ScanIntervalMs(periodMs) }

// BeginLook is the former name of BeginScan.
//
// Deprecated: Use BeginScan.
func (s *Scrubber) BeginLook(now record.UnixMillis, periodMs int64) { s.BeginScan(now, periodMs) }
