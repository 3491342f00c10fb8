package console

import (
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/internal/testkit/streamstest"
)

func TestStreamsGroupPage(t *testing.T) {
	broker := odradektest.Start(t, odradektest.Topic("orders", 2))
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: broker.Addr()}})
	streamstest.Join(t, broker.Addr(), "app", "one", "orders")
	streamstest.Join(t, broker.Addr(), "app", "two", "orders")
	p.wantText(p.get("/group", "id", "app"), "Streams group", "Reconciling",
		"process-one 0_0, 0_1 –", "process-two – 0_0")

	streamstest.Join(t, broker.Addr(), hostile[0], hostile[0], "absent")
	page := p.get("/group", "id", hostile[0])
	p.wantText(page, "NotReady", "MISSING_SOURCE_TOPICS: Source topics absent are missing.")
	p.wantEscaped(page)
}
