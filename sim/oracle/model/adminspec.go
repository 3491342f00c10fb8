package model

import "github.com/twmb/franz-go/pkg/kmsg"

// AdminState is the model's state of requests that change the metadata.
type AdminState struct{}

func adminSpec(kmsg.Key) spec { return spec{} }
