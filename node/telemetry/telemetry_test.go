package telemetry

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/encoding/protowire"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/net/wire"
)

type broker struct {
	*Receiver
	t   *testing.T
	img *image.Image
}

func newBroker(t *testing.T, endpoint string) *broker {
	cfg := config.Telemetry{Enabled: true, MaxBytes: 100_000, Endpoint: endpoint}
	b := &broker{New(cfg, slog.New(slog.DiscardHandler)), t, image.Empty()}
	b.configure("all", "metrics=p.", "interval.ms=30000")
	return b
}

func (b *broker) configure(name string, configs ...string) {
	for _, c := range configs {
		key, value, _ := strings.Cut(c, "=")
		var err error
		b.img, err = b.img.Replay([]image.Record{&image.ConfigRecord{ResourceType: image.ResourceClientMetrics,
			ResourceName: name, Name: key, Value: &value}}, image.At{Offset: b.img.Offset() + 1})
		if err != nil {
			b.t.Fatal(err)
		}
	}
}

func (b *broker) request(clientID string, body kmsg.Request) kmsg.Response {
	req := &contract.Request{ClientID: clientID, Body: body}
	req.Principal.Name = clientID
	resp, _ := b.Serve(b.img, req, wire.Client{Peer: "127.0.0.1:5", Software: "java", Version: "4"})
	return resp
}

func (b *broker) subscription(clientID string, instance [16]byte) *kmsg.GetTelemetrySubscriptionsResponse {
	req := &kmsg.GetTelemetrySubscriptionsRequest{ClientInstanceID: instance}
	return b.request(clientID, req).(*kmsg.GetTelemetrySubscriptionsResponse)
}

// newPush returns a valid push of a new client.
func (b *broker) newPush(metrics ...[]byte) *kmsg.PushTelemetryRequest {
	s := b.subscription("app", [16]byte{})
	return &kmsg.PushTelemetryRequest{ClientInstanceID: s.ClientInstanceID, SubscriptionID: s.SubscriptionID,
		Metrics: slices.Concat(metrics...)}
}

func (b *broker) pushes(req *kmsg.PushTelemetryRequest, want errcode.Code) {
	b.t.Helper()
	b.equal(errcode.Code(b.request("app", req).(*kmsg.PushTelemetryResponse).ErrorCode), want)
}

func (b *broker) equal(got, want any) {
	if b.t.Helper(); fmt.Sprint(got) != fmt.Sprint(want) {
		b.t.Errorf("got %v, want %v", got, want)
	}
}

func (b *broker) scrape() string {
	w := httptest.NewRecorder()
	if b.Handler().ServeHTTP(w, httptest.NewRequest("GET", "/", nil)); w.Code != http.StatusOK {
		b.t.Fatal(w.Body)
	}
	return w.Body.String()
}

// sum encodes a MetricsData with one point. The temporality is 1 for a delta, and 2 for a cumulative value.
func sum(name string, temporality byte, value float64, attributes ...string) []byte {
	point := protowire.AppendFixed64([]byte{4<<3 | 1}, math.Float64bits(value))
	for pair := range slices.Chunk(attributes, 2) {
		point = appendField(point, 7, attribute(pair[0], pair[1]))
	}
	metric := appendField(appendField(nil, 1, []byte(name)), 7, appendField([]byte{2 << 3, temporality}, 1, point))
	return appendField(nil, 1, appendField(nil, 2, appendField(nil, 2, metric)))
}

func TestSubscriptionsCombine(t *testing.T) {
	b := newBroker(t, "")
	b.configure("web", "metrics=c., p.", "interval.ms=500", "match=client_id=w|web-.*, client_software_name=java")
	b.configure("debug", "metrics=*", "match=client_id=debug")
	for id, want := range map[string]string{"web-1": "[c. p.] 500", "a-web-1": "[p.] 30000", "debug": "[*] 30000"} {
		s := b.subscription(id, [16]byte{})
		b.equal(fmt.Sprint(s.RequestedMetrics, s.PushIntervalMillis), want)
		b.equal(errcode.Code(b.subscription(id, s.ClientInstanceID).ErrorCode), errcode.ThrottlingQuotaExceeded)
		b.equal(errcode.Code(b.subscription("thief", s.ClientInstanceID).ErrorCode), errcode.InvalidRequest)
	}
}

func TestPushErrorsInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, "")
		req := b.newPush()
		b.pushes(req, errcode.None)
		valid, large := req.SubscriptionID, make([]byte, 100_001)
		req.SubscriptionID, req.CompressionType, req.Metrics = valid+1, 9, large
		b.pushes(req, errcode.ThrottlingQuotaExceeded)
		later := func(want errcode.Code) { t.Helper(); time.Sleep(30 * time.Second); b.pushes(req, want) }
		later(errcode.UnknownSubscriptionID)
		req.SubscriptionID = b.subscription("app", req.ClientInstanceID).SubscriptionID
		later(errcode.UnsupportedCompressionType)
		req.CompressionType = 0
		later(errcode.TelemetryTooLarge)
		for id := record.CodecGzip; id <= record.CodecZstd; id++ {
			req.CompressionType = int8(id)
			req.Metrics, _ = b.codec.Compress(nil, large, id, 0)
			later(errcode.TelemetryTooLarge)
			req.Metrics, _ = b.codec.Compress(nil, sum("a", 2, 1), id, 0)
			later(errcode.None)
		}
		newBroker(t, "").pushes(req, errcode.None) // the client has moved
		req.Metrics = req.Metrics[:5]
		later(errcode.InvalidRecord)
		b.configure("all", "metrics=q.")
		b.pushes(req, errcode.UnknownSubscriptionID)
		req = b.newPush()
		b.pushes(req, errcode.None)
		req.Terminating = true
		b.pushes(req, errcode.None)
		later(errcode.InvalidRequest)
	})
}

func TestSeriesAccumulateAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(t, "")
		req := b.newPush(sum("org.apache.kafka.producer.record.send.total", 2, 7, "node-id", "1", "client_id", "lie"),
			sum("delta", 1, 2))
		for range 3 {
			b.pushes(req, errcode.None)
			time.Sleep(89 * time.Second)
		}
		labels := fmt.Sprintf(`{client_id="app",client_instance_id="%v"`, record.UUID(req.ClientInstanceID))
		for _, want := range []string{"producer_record_send_total" + labels + `,node_id="1"} 7`,
			"delta" + labels + "} 6"} {
			if page := b.scrape(); !strings.Contains(page, "kafka_client_"+want) {
				t.Errorf("%s is missing:\n%s", want, page)
			}
		}
		time.Sleep(2 * time.Second)
		b.equal(b.scrape(), "")
		b.equal(b.Counts(), Counts{Accepted: 3})
	})
}

func TestLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, metrics := newBroker(t, ""), sum("long", 2, 1, "label", strings.Repeat("x", maxSeriesBytes))
		for i := range maxSeriesPerClient + 1 {
			metrics = append(metrics, sum(fmt.Sprint(i), 2, 1)...)
		}
		const clients = maxSeries/maxSeriesPerClient + 1
		for range clients {
			b.pushes(b.newPush(metrics), errcode.None)
		}
		want := Counts{Clients: clients, Series: maxSeries, Accepted: clients,
			DroppedSeries: 2*clients + maxSeriesPerClient}
		b.equal(b.Counts(), want)
		for range maxClients {
			b.newPush()
		}
		want.Clients, want.Series, want.EvictedClients = maxClients, 0, clients
		b.equal(b.Counts(), want)
	})
}

func TestSlowCollectorDelaysNoClient(t *testing.T) {
	bodies := make(chan []byte)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		select {
		case bodies <- body:
		case <-t.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	b := newBroker(t, server.URL)
	claim := appendField(nil, 1, appendField(nil, 1, appendField(nil, 1, attribute("principal", "root"))))
	b.pushes(b.newPush(claim, sum("a", 2, 3)), errcode.None)
	body := <-bodies
	b.equal(decode(body).series, []series{{"kafka_client_a", 3, false}})
	b.equal([]int{bytes.Count(body, attribute("client_id", "app")), bytes.Count(body, []byte("root"))}, "[2 0]")
	for padding := appendField(nil, 1, appendField(nil, 3, make([]byte, 99_000))); b.Counts().NotForwarded == 0; {
		if b.pushes(b.newPush(padding), errcode.None); b.Counts().Accepted > 1000 {
			t.Fatal("the queue has no limit")
		}
	}
}

// No push may break the scrape of the other clients.
func FuzzPush(f *testing.F) {
	f.Add(sum("a_total", 1, math.NaN(), "__name__", "x", "a.b", "1", "a-b", "2", "\xff", "\xff\x00", "q", "\xff="))
	f.Add(slices.Concat(sum("a", 1, 1, "x", ""), sum("a", 2, 1), sum("", 2, 1)))
	f.Fuzz(func(t *testing.T, data []byte) {
		b := newBroker(t, "")
		b.pushes(b.newPush(sum("a_total", 2, 1)), errcode.None)
		b.request("app", b.newPush(data))
		var resp kmsg.ListConfigResourcesResponse
		b.addSummaries(&resp)
		clients, _ := Summaries(&resp)
		b.equal([]any{len(clients), strings.Contains(b.scrape(), "kafka_client_a_total{")}, "[2 true]")
		if original := decode(data); !original.malformed {
			b.equal(decode(withIdentity(data, &identity{})).series, original.series)
		}
	})
}

// KAFKA-20898: only an accepted push ends a client instance.
func TestRejectedLastPushCanBeRepeated(t *testing.T) {
	b := newBroker(t, "")
	req := b.newPush()
	req.Terminating = true
	req.SubscriptionID++
	b.pushes(req, errcode.UnknownSubscriptionID)
	req.SubscriptionID--
	b.pushes(req, errcode.None)
	b.pushes(req, errcode.InvalidRequest)
}
