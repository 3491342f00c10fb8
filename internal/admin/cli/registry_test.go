package cli

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"odradek/clientlib/odradektest"
)

// schemaShell runs commands in a directory of schema files.
type schemaShell struct{ *testing.T }

func newSchemaShell(t *testing.T) schemaShell {
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv(registryVariable, "")
	s := schemaShell{t}
	const order = `{"type":"record","name":"Order","fields":[{"name":"id","type":"int"}%s]}`
	s.write("v1.avsc", "\ufeff"+fmt.Sprintf(order, "")+"\r\n")
	s.write("v2.avsc", fmt.Sprintf(order, `,{"name":"note","type":["null","string"],"default":null}`))
	s.write("bad.avsc", fmt.Sprintf(order, `,{"name":"total","type":"long"}`))
	s.write("money.proto", `syntax = "proto3"; message Money { int32 cents = 1; }`)
	s.write("pay.proto", `syntax = "proto3"; import "money.proto"; message A {} message Pay { Money sum = 1; }`)
	s.write("key.json", `{"type":"object","required":["k"]}`)
	s.newCluster()
	return s
}

func (s schemaShell) newCluster() {
	s.Setenv(bootstrapVariable, odradektest.Start(s.T, odradektest.Registry(), odradektest.Topic("orders", 1)).Addr())
}

func (s schemaShell) write(name, content string) {
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		s.Fatal(err)
	}
}

// run runs "COMMAND [< INPUT]", checks the exit code and parts of the output, and returns stdout.
func (s schemaShell) run(line string, wantCode int, wants ...string) string {
	s.Helper()
	line, input, _ := strings.Cut(line, " < ")
	if !strings.HasPrefix(line, "profile") {
		line += " --timeout 2m"
	}
	var stdout, stderr strings.Builder
	root, code := &cobra.Command{Use: "odradek", SilenceUsage: true}, 0
	root.AddCommand(append(Commands(), Schema())...)
	root.SetArgs(strings.Fields(line))
	root.SetIn(strings.NewReader(input))
	root.SetOut(&stdout)
	root.SetErr(&stderr)
	if err := root.ExecuteContext(s.Context()); err != nil {
		code = codeOf(err)
	}
	for _, want := range append(wants, "") {
		if output := stdout.String() + stderr.String(); code != wantCode || !strings.Contains(output, want) {
			s.Errorf("%s: exit code %d, want %d and %q\n%s", line, code, wantCode, want, output)
			break
		}
	}
	return stdout.String()
}

func TestSchemaCommands(t *testing.T) {
	s := newSchemaShell(t)
	s.run("schema list", 0, "no subjects")
	s.run("schema check a/b@c v1.avsc", 0, "compatible\n", "has no versions")
	s.run("schema register a/b@c v1.avsc", 0, "a/b@c\t1\t1\tAVRO\n")
	s.run("schema check a/b@c bad.avsc", exitFailed, `field "total"`)
	s.run("schema check a/b@c v2.avsc -o json", 0, `"compatible": true`)
	s.run("schema register a/b@c bad.avsc", exitFailed, "40901")
	s.run("schema config a/b@c --compatibility none --mode readonly", 0, "NONE\tSTRICT\tREADONLY\n")
	s.run("schema config a/b@c --policy lenient --mode readwrite", 0, "NONE\tLENIENT\tREADWRITE\n")
	s.run("schema config", 0, "BACKWARD\t")
	s.run("schema register a/b@c bad.avsc", 0, "\t2\t2\t")
	s.run("schema register copy - < "+s.run("schema get a/b@c@1", 0), 0, "copy\t1\t1\tAVRO")
	s.run("schema get --id 2", 0, `"name": "total"`)
	s.run("schema delete a/b@c --permanent", exitFailed, "without --permanent")
	s.run("schema delete a/b@c --permanent --dry-run", exitFailed, "without --permanent")
	s.run("schema delete a/b@c --dry-run", 0, "a/b@c\t1\na/b@c\t2\n")
	s.run("schema delete a/b@c", 0, "a/b@c\t1\na/b@c\t2\n")
	s.run("schema list --deleted", 0, "a/b@c\t2\t2\tAVRO\ttrue\ncopy\t1\t1\tAVRO\tfalse\n")
	s.run("schema delete a/b@c@2 --permanent --dry-run", 0, "a/b@c\t2\n")
	s.run("schema delete a/b@c@2 --permanent", 0)
	s.run("schema get --id 2", exitNotFound)
	s.run("schema config --mode import", exitFailed, "force")
	s.run("schema config --mode import --force", 0, "IMPORT")
	for _, line := range []string{"get", "get copy --id 1", "delete copy@", "delete copy@0", "config --mode=",
		"register s missing.avsc", "register s v1.avsc --reference x", `register s - < {"type":"string"}`,
		"list --registry localhost:8081", "list --registry=", `import - < {"schemas":[{"subject":"s","schema":"1"}]}`} {
		s.run("schema "+line, exitUsage)
	}
}

func TestProduceAndConsumeWithSchemas(t *testing.T) {
	s := newSchemaShell(t)
	s.run("produce orders --value-schema latest < {}", exitNotFound, "orders-value")
	s.run("produce orders --key-schema latest < {}", exitUsage, "-k")
	s.run("schema register orders-value v2.avsc", 0)
	s.run("schema register orders-key key.json", 0, "JSON")
	s.run("schema register money money.proto", 0)
	s.run("schema register pay pay.proto --reference money.proto=money@latest", 0, "PROTOBUF")
	s.run(`produce orders -k : -Z --key-schema latest --value-schema 1 < {"k": 1}:{"id":1,"note":{"string":"x"}}
{"k":2}:{"id":"two"}
{"k":3}:
{"id":4}`, exitFailed, `line 2: the value does not match its schema: field "id"`, "3 records sent")
	s.run(`produce orders --value-schema pay@1 --value-message Pay < {"sum":{"cents":5}}`, 0)
	s.run("produce orders < plain", 0)
	const want = `{"k":1}|{"id":1,"note":"x"};{"k":3}|;|{"id":4,"note":null};|{"sum":{"cents":5}};|plain;`
	s.run("consume orders --decode -f %k|%v;", 0, want)
	s.run("consume orders --decode -f %k|%v; --group g", 0, want)
	s.run("consume orders -f %v{hex};", 0, "000000000102020278;", ";000000000402020a020805;")
	s.run("produce orders --binary < \x00\x00\x00\x00\x63x\nlast", 0)
	s.run("consume orders --decode", exitFailed, "last\n", "cannot decode the value of orders-0 at offset 5")
}

func TestSchemaFileErrors(t *testing.T) {
	s := newSchemaShell(t)
	for _, command := range []string{"register", "check"} {
		s.run("schema "+command+" s - < {\n\"$schema\": \"x\",\n}", exitUsage, "line 3, column 1")
		s.run("schema "+command+" s - < {\"type\": \"record\",", exitUsage, "invalid JSON")
	}
	s.run(`schema check s - < {"type":"record"}`, exitFailed, "cannot check", "Invalid schema")
}

func TestProduceSkipsBlankLinesAndOrdersKeys(t *testing.T) {
	s := newSchemaShell(t)
	s.run("schema register :.eu:orders-value v1.avsc", 0, "\t1\t1\t")
	s.run("schema register orders-key key.json", 0, "\t1\t1\t")
	s.run("produce orders -k = --key-schema latest --value-schema 1 < \n{\"z\":1.0,\"k\":2}={\"id\":1}\n \t\r\n\n", 0,
		"1 record sent")
	s.run("consume orders --decode -f %k|%v;", 0, `{"k":2,"z":1}|{"id":1};`)
	s.run("produce orders -k = --value-schema latest < key=", exitFailed, "line 1")
}

func TestSchemaAudit(t *testing.T) {
	s := newSchemaShell(t)
	const text = `syntax = \"proto3\"; message M { map<bool, bool> m = 1; message A {} message B {} }`
	s.run("schema register new - < "+strings.ReplaceAll(text, `\`, ""), 0)
	s.run("schema register avro v1.avsc", 0)
	s.run("schema audit -o json", 0, "[]")
	s.run(`schema import - < {"schemas":[{"subject":"old","version":1,"id":9,"schemaType":"PROTOBUF","schema":"`+text+
		`"}]}`, 0)
	s.run("schema delete old", 0)
	s.run("schema audit", exitFailed, "old\t1\t9\tM.A\tM.B\nold\t1\t9\tM.B\t-\n")
}

func TestSchemaExportAndImport(t *testing.T) {
	s := newSchemaShell(t)
	for _, line := range []string{"register gap bad.avsc", "delete gap", "delete gap --permanent",
		"register orders v1.avsc", "register orders v2.avsc", "delete orders@1", "register z money.proto",
		"register a pay.proto --reference money.proto=z@1", "delete a", "delete z", "register :.eu:z money.proto",
		"register :.eu:a pay.proto --reference money.proto=z@1", "config :.eu: --compatibility NONE",
		"config --compatibility FULL", "config orders --policy LENIENT --mode READONLY"} {
		s.run("schema "+line, 0)
	}
	exported := s.run("schema export", 0, `"deleted": true`, `":.eu:a"`, `":.eu:"`, "READONLY")
	s.write("export.json", exported)
	s.newCluster()
	for _, want := range []string{"6\t0\n", "0\t6\n"} {
		s.run("schema import export.json", 0, want)
		s.run("schema export", 0, exported)
	}
	s.run(`schema import - < {"schemas":[{"subject":"m","version":3,"id":50,"schema":"{\"type\": \"int\"}",
		"metadata":{"properties":{"a":"b"}}}],"settings":[{"subject":"m","config":{"compatibilityLevel":"NONE",
		"compatibilityGroup":"a"}}]}`, 0, "skipping the unsupported setting compatibilityGroup")
	s.run("schema get m@3 -o json", 0, `"a": "b"`)

	s.newCluster()
	s.run("schema register other bad.avsc", 0)
	s.run("schema register another key.json", 0)
	s.run("schema import export.json", exitFailed, "cannot import orders@1", "ID 2")
	s.run("schema config", 0, "READWRITE")
	for _, line := range []string{"other", "other --permanent", "another", "another --permanent"} {
		s.run("schema delete "+line, 0)
	}
	s.run("schema import export.json", exitFailed, "ID 2 belonged to a different schema", "--reuse-deleted-ids")
	s.run("schema import export.json --reuse-deleted-ids", 0)
}

// echoRegistry returns the path and the credentials of each request as a schema.
func echoRegistry(w http.ResponseWriter, r *http.Request) {
	user, password, _ := r.BasicAuth()
	fmt.Fprintf(w, `{"schema":"%s as %s:%s"}`, r.URL.Path, user, password)
}

func TestRegistryURLPrecedence(t *testing.T) {
	s, server := newSchemaShell(t), httptest.NewServer(http.HandlerFunc(echoRegistry))
	defer server.Close()
	line := "schema get --id 1"
	s.run(line, exitNotFound, "40403")
	s.run(line+" --bootstrap "+odradektest.Start(t).Addr(), exitFailed, "the cluster has no schema registry")
	s.run("profile add p --bootstrap "+os.Getenv(bootstrapVariable)+" --registry "+server.URL+"/profile", 0)
	line += " --profile p"
	s.run(line, 0, "/profile/schemas/ids/1")
	line += " -X schema.registry.url=" + server.URL + "/property"
	s.run(line, 0, "/property/")
	t.Setenv(registryVariable, server.URL+"/variable")
	s.run(line, 0, "/variable/")
	s.run(line+" --registry "+server.URL+"/flag/", 0, "/flag/schemas")
}

func TestRegistryCredentials(t *testing.T) {
	s, server := newSchemaShell(t), httptest.NewTLSServer(http.HandlerFunc(echoRegistry))
	defer server.Close()
	s.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	line := "schema get --id 1 --registry " + server.URL +
		" -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN -X sasl.username=ann -X sasl.password=a"
	s.run(line, exitFailed, "certificate")
	s.run(line+" -X ssl.truststore.location=ca.pem", 0, "as ann:a")
	s.run(line+" -X schema.registry.ssl.truststore.location=ca.pem -X basic.auth.user.info=bob:b:c", 0, "as bob:b:c")
}
