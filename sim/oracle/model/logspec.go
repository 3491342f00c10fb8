package model

import "github.com/twmb/franz-go/pkg/kmsg"

// LogState is the model's state of partition logs, producers and transactions.
type LogState struct{}

func logSpec(kmsg.Key) spec { return spec{} }
