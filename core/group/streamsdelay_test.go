package group

import (
	"testing"

	"odradek/core/config"
	"odradek/core/image"
)

// The initial delay lets more members join before the first assignment.
func TestStreamsGroupAssignsNothingDuringItsInitialDelay(t *testing.T) {
	b := newStreamsBroker(t)
	b.applyMetadata(&image.ConfigRecord{ResourceType: image.ResourceGroup, ResourceName: "app",
		Name: config.StreamsInitialDelay, Value: new("3000")})
	one := b.thread("one", "p")
	one.sendHeartbeat()
	one.sendHeartbeat()
	one.wantTasks("[] []")
	b.advance(3000)
	one.sendHeartbeat()
	one.wantTasks("[0 1 2 3] []")
}
