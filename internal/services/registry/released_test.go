package registry_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"odradek/clientlib/odradektest"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
)

// releasedData is data that release f2c5dfca produced: its schemas topic, its responses when each Protobuf schema was
// registered as text and as a descriptor, and the records that odradek produce encoded.
type releasedData struct {
	Topic         []struct{ Key, Value string }
	Registrations []struct {
		Subject, Query, GUID, Served string
		Request                      json.RawMessage
		ID, Version                  int
	}
	Records []struct {
		Topic, JSON string
		Value       []byte
	}
}

func withReleasedData(t *testing.T, test func(*testing.T, releasedData, api)) {
	var data releasedData
	must(t, json.Unmarshal([]byte(readFile(t, "testdata/f2c5dfca.json")), &data))
	inMemory(t, func(t *testing.T, k *odradektest.Broker, a api) {
		for _, r := range data.Topic {
			k.Send("_schemas", odradektest.Message{Key: []byte(r.Key), Value: []byte(r.Value)})
		}
		test(t, data, a)
	})
}

func TestReleasedSchemasKeepIDsAndVersions(t *testing.T) {
	withReleasedData(t, func(t *testing.T, data releasedData, a api) {
		for i, r := range data.Registrations {
			var got schema.Schema
			stored := a.send(fmt.Sprintf("GET /subjects/%s/versions/%d", r.Subject, r.Version))
			must(t, json.Unmarshal([]byte(stored), &got))
			if got.ID != r.ID || got.GUID != r.GUID || got.Text != r.Served {
				t.Errorf("%s: got %+v", r.Subject, got)
			}
			response := a.send("POST /subjects/" + r.Subject + "/versions" + r.Query + " " + string(r.Request))
			same := strings.HasPrefix(response, fmt.Sprintf(`{"id":%d,"version":%d,`, r.ID, r.Version))
			// The producer of this descriptor wrote message indexes that do not match the stored text.
			isDescriptor := !strings.Contains(string(r.Request), ";") && strings.Contains(string(r.Request), "PROTOBUF")
			if r.Subject == "map-first-value" && isDescriptor {
				if !strings.Contains(response, `"version":2,`) || !strings.Contains(response, "map_entry") {
					t.Errorf("%s needs a new version, and got %s", r.Subject, response)
				}
				continue
			}
			if !same {
				t.Errorf("%s: registering %s again gives %s", r.Subject, r.Request, response)
			}
			// Skip two cases: the schema map-first now has the same text as map-last, and a group in a descriptor has
			// its own message index.
			if r.Query == "" && r.Subject != "map-first-value" && !(r.Subject == "group-last-value" && isDescriptor) {
				response = a.send(fmt.Sprintf("POST /subjects/copy%d/versions %s", i, r.Request))
				if !strings.HasPrefix(response, fmt.Sprintf(`{"id":%d,`, r.ID)) {
					t.Errorf("%s: another subject gets %s", r.Subject, response)
				}
			}
		}
	})
}

func TestReleasedRecordsStayReadable(t *testing.T) {
	withReleasedData(t, func(t *testing.T, data releasedData, a api) {
		client, err := schema.NewClient(schema.ClientConfig{URL: a.url, HTTPClient: a.client})
		must(t, err)
		serde := schema.NewSerde(client, formats.Parse)
		for _, r := range data.Records {
			want := r.JSON
			if r.Topic == "map-first" && want == `{"item":"x"}` { // the index is ambiguous, so Java's numbering applies
				want = `{"reason":"x"}`
			}
			if got, err := serde.ForSubject(r.Topic+"-value").Decode(t.Context(), r.Value, nil); string(got) != want {
				t.Errorf("%s: got %s, %v, want %s", r.Topic, got, err, want)
			}
		}
	})
}
