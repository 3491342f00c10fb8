package registry_test

import (
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/clientlib/odradektest"
	"odradek/clientlib/schema"
	"odradek/clientlib/schema/formats"
	"odradek/clientlib/schema/protobuf"
)

const (
	hashType   = `{"type":"fixed","name":"Hash","size":4}`
	entryFirst = `message M { repeated TagsEntry tags = 1; message TagsEntry { option map_entry = true;` +
		` optional string key = 1; optional string value = 2; } message A {} }`
)

var shorthands = strings.NewReplacer(
	`"JSON"`, `"JSON"`,
	"JSON", `"schemaType":"JSON","schema"`, "PROTO", `"schemaType":"PROTOBUF","schema"`,
	"INT", `"schema":'"int"'`, "LONG", `"schema":'"long"'`, "HASH", `"schema":'`+hashType+`'`,
	"ENUM", `"schema":'{"type":"enum","name":"E","symbols":["A"]}'`,
	"LIST", `"schema":'{"type":"record","name":"L","fields":[{"name":"h","type":"Hash"}]}'`,
	"INLINE", `"schema":'{"type":"record","name":"L","fields":[{"name":"h","type":`+hashType+`}]}'`,
	"REF", `{"name":"Hash","subject":"hash","version":1}`,
	"RULES", `"ruleSet":{"domainRules":[{"name":"r","kind":"CONDITION","mode":"WRITE","type":"CEL"}]}`,
	"ENTRY_FIRST", `"schemaType":"PROTOBUF","schema":'`+entryFirst+`'`, "GUID", "ef524ea1-b91e-7317-3d93-8ade36c1db32",
)

func readFile(t *testing.T, name string) string {
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestEveryLookupRule(t *testing.T) {
	var documented, tested []string
	manual := readFile(t, "../../../docs/reference/schema-registry-api.md")
	for _, row := range regexp.MustCompile(`(?m)^\| ([A-Z]\d+) \|`).FindAllStringSubmatch(manual, -1) {
		documented = append(documented, row[1])
	}
	for _, section := range strings.Split(readFile(t, "testdata/rules/rules.txt"), "\n## ")[1:] {
		rule, script, _ := strings.Cut(section, "\n")
		tested = append(tested, rule)
		t.Run(rule, func(t *testing.T) {
			inMemory(t, func(_ *testing.T, _ *odradektest.Broker, a api) { a.run(shorthands.Replace(script)) })
		})
	}
	if !slices.Equal(documented, tested) {
		t.Errorf("the manual has the rules %v, and the test has %v", documented, tested)
	}
}

// withClientVersion sends the header by which Confluent's clients identify themselves.
type withClientVersion struct {
	http.RoundTripper
	version string
}

func (w withClientVersion) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Confluent-Client-Version", w.version)
	return w.RoundTripper.RoundTrip(r)
}

func (a api) withVersion(version string) api {
	a.client = &http.Client{Transport: withClientVersion{a.client.Transport, version}}
	return a
}

func descriptorOf(t *testing.T, text string) string {
	parsed, err := protobuf.Parse(schema.Source{Text: text})
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Serialized()
}

func TestClientsGetTheIndexesThatTheyWrite(t *testing.T) {
	descriptor := descriptorOf(t, entryFirst)
	body := `{"schemaType":"PROTOBUF","schema":"` + descriptor + `"`
	inMemory(t, func(_ *testing.T, _ *odradektest.Broker, a api) {
		python, javaScript := a.withVersion("python/2.16.2"), a.withVersion("javascript/1.10.1")
		a.run(`POST /subjects/s/versions ` + body + `} => {"id":1,*map_entry*`)
		javaScript.run(`POST /subjects/s/versions ` + body + `} => {"id":2,*map<*`)
		python.run(`POST /subjects/t/versions?normalize=true ` + body + `} => {"id":1,*
POST /subjects/t?normalize=true ` + body + `} => *"id":1,*
GET /schemas/ids/1/schema?format=serialized => ` + descriptor)
		a.run(`POST /subjects/u/versions?normalize=true ` + body + `} => {"id":2,*`)
		python.run(`POST /subjects/u?normalize=true ` + body + `} => *"id":2,*`)

		a.run(`PUT /mode/:.imported: {"mode":"IMPORT"} => *`)
		javaScript.run(`GET /schemas/ids/1/schema?format=serialized => ` + protobuf.ForJavaScript(descriptor) + `
POST /subjects/:.imported:s/versions ` + body + `,"id":1} => {"id":1,*map_entry*
GET /contexts/.imported/schemas/ids/1/schema?format=serialized => ` + descriptor)
	})
}

func TestSerdeFindsTheContextOfASubject(t *testing.T) {
	inMemory(t, func(t *testing.T, _ *odradektest.Broker, a api) {
		a.run(shorthands.Replace(`POST /subjects/hash/versions {"schema":'{"type":"fixed","name":"Hash","size":1}'} => *
POST /subjects/other/versions {"schema":'"string"'} => {"id":2,*
POST /subjects/:.eu:hash/versions {HASH} => {"id":1,*
POST /subjects/:.eu:t-value/versions {LIST,"references":[REF]} => {"id":2,*`))
		for _, c := range [][3]string{
			{"", "t-value", `{"h":"\u0006abc"}`}, {"", "unknown-value", `"abc"`},
			{"/contexts/.eu", "unknown-value", `{"h":"\u0006abc"}`},
		} {
			client, err := schema.NewClient(schema.ClientConfig{URL: a.url + c[0], HTTPClient: a.client})
			must(t, err)
			serde := schema.NewSerde(client, formats.Parse).ForSubject(c[1])
			if got, err := serde.Decode(t.Context(), []byte("\x00\x00\x00\x00\x02\x06abc"), nil); string(got) != c[2] {
				t.Errorf("%q: got %s, %v", c, got, err)
			}
		}
	})
}
