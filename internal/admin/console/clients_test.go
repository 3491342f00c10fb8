package console

import (
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

func TestClientsPage(t *testing.T) {
	address := startNode(t)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: address}})
	p.wantText(p.get("/clients"), "No clients.", "Subscribe to client metrics")
	p.wantText(p.post(http.StatusOK, "/clients/subscribe"), "Unsubscribe")
	for _, id := range hostile {
		client, err := clientlib.New(clientlib.Config{Bootstrap: address, ClientID: id})
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(t.Context(),
			clientlib.Operation{Request: &kmsg.GetTelemetrySubscriptionsRequest{}, Target: proto.Any()})
		if client.Close(); err != nil || len(resp.(*kmsg.GetTelemetrySubscriptionsResponse).RequestedMetrics) == 0 {
			t.Fatal(resp, err)
		}
		page := p.get("/clients")
		p.wantText(page, id, "User:ANONYMOUS 127.0.0.1")
		p.wantEscaped(page)
	}
	p.wantText(p.get("/clients", "q", "nobody"), "No clients.")
	p.wantText(p.post(http.StatusOK, "/clients/subscribe", "stop", "1"), "Subscribe to client metrics")
}
