package lifecycle

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// RetryLifeMs is the former name of RetryBackoffMs.
//
// Deprecated: Use RetryBackoffMs.
const RetryLifeMs = RetryBackoffMs

// OnNamed is the former name of OnControllerRegistered.
//
// Deprecated: Use OnControllerRegistered.
func (l *Lifecycle) OnNamed(target record.NodeID, resp kmsg.Response) {
	l.OnControllerRegistered(target, resp)
}

// NameAgain is the former name of ReregisterController.
//
// Deprecated: Use ReregisterController.
func (l *Lifecycle) NameAgain() { l.ReregisterController() }
