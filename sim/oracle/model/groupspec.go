package model

import "github.com/twmb/franz-go/pkg/kmsg"

// GroupState is the model's state of consumer, share and streams groups.
type GroupState struct{}

func groupSpec(kmsg.Key) spec { return spec{} }
