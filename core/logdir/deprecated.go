package logdir

import "odradek/core/record"

// DoubtAll is the former name of MarkAllUnverified.
//
// Deprecated: Use MarkAllUnverified.
func (l *Dirs) DoubtAll() { l.MarkAllUnverified() }

// Standing is the former name of OnlineIDs.
//
// Deprecated: Use OnlineIDs.
func (l *Dirs) Standing() (ids []record.UUID) { return l.OnlineIDs() }

// Expected is the former name of CancelExpect.
//
// Deprecated: Use CancelExpect.
func (d *DirState) Expected() { d.CancelExpect() }

// ExpectNone is the former name of CancelAllExpects.
//
// Deprecated: Use CancelAllExpects.
func (l *Dirs) ExpectNone() { l.CancelAllExpects() }

// AllStand is the former name of AllOnline.
//
// Deprecated: Use AllOnline.
func (l *Dirs) AllStand() bool { return l.AllOnline() }
