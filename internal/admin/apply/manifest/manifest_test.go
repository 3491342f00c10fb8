package manifest

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/internal/admin/apply/plan"
	"odradek/internal/base/input/textfile/variants"
)

const (
	topic      = "kind: Topic\nname: t\n"
	kafkaTopic = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: t}\n"
	kafkaUser  = "apiVersion: kafka.strimzi.io/v1\nkind: KafkaUser\nmetadata: {name: u, namespace: one}\nspec:\n"
	scramUser  = kafkaUser + "  authentication:\n    type: scram-sha-512\n"
	acls       = kafkaUser + "  authorization:\n    type: simple\n    acls:\n    - "
	secret     = "apiVersion: v1\nkind: Secret\nmetadata: {name: u}\n"
	oneRule    = "kind: ACL\nprincipal: u\nrules:\n- "
)

// invalidInputs are pairs of a text and the start of its error.
var invalidInputs = [][2]string{
	{topic + "partition: 1", `3: unknown field "partition" in a document of kind Topic; did you mean partitions?`},
	{topic + "partitions: 0", "3: invalid partitions"},
	{topic + "partitions: 1.5", "3: invalid partitions"},
	{topic + "partitions:", "3: partitions has no value"},
	{topic + "replicationFactor: 40000", "3: invalid replicationFactor"},
	{topic + "partitions: {{ .Values.n }}", "3: partitions must be a single value"},
	{topic + "config: [a]", "3: config must be a mapping"},
	{topic + "config:\n  a:", "4: config a has no value"},
	{topic + "config:\n  a: 1\n  a: 2", `5: field "a" is already set at line 4`},
	{topic + "config:\n\ta: 1", "4: invalid YAML"},
	{topic + "config: {a: !env X}", "3: config a has a YAML tag"},
	{topic + "config: {a: " + strings.Repeat("x", maxTextBytes+1) + "}", "3: config a is longer"},
	{topic + topic, `3: field "kind" is already set`},
	{topic + "---\n" + kafkaTopic, "4: topic t is already defined at f:1"},
	{topic + "apiVersion: odradek/v2", "3: unsupported apiVersion"},
	{"kind: Topic\nname: a b", "1: invalid topic name"},
	{"kind: Topic", `1: field "name" is missing`},
	{"name: t", `1: field "kind" is missing`},
	{"apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopc", `2: unknown kind "KafkaTopc"; did you mean KafkaTopic?`},
	{kafkaTopic + "spec: {replicationFactor: 1}", `4: unknown field "replicationFactor" in spec`},
	{kafkaTopic + "spec: {topicName: ''}", "4: topicName is empty"},
	{"kind: List\nitems:\n- kind: Topic\n  nam: t", `4: unknown field "nam"`},
	{kafkaUser + "  authentication: {type: oauth}", "5: invalid type"},
	{kafkaUser + "  quotas: {producerByteRate: 0}", "5: invalid producerByteRate"},
	{kafkaUser + "  quotas: {requestPercentage: .nan}", "5: invalid requestPercentage"},
	{acls + "{resource: {type: topic}, operations: [Read]}", `8: field "name" is missing`},
	{acls + "{resource: {type: cluster}, operations: [Raed]}", `8: invalid operation "Raed"`},
	{acls + "{resource: {type: cluster}, operation: All, operations: [All]}", "8: the ACL rule has both"},
	{"kind: UserGroup\nname: g", `1: field "members" is missing`},
	{"kind: UserGroup\nname: g\nmembers: ['*']", "3: a membership must name one user"},
	{"kind: UserGroup\nname: \"a\\tb\"\nmembers: [u]", "1: the group name"},
	{oneRule + "{resource: cluster}", "4: the ACL rule has no operations"},
	{oneRule + "{resource: cluster, operations: all, host: ''}", "4: host is empty"},
	{oneRule + "{resource: cluster, operations: all, host: 10.0.0.0/99}", "4: invalid host"},
	{oneRule + "{resource: cluster, operations: all, permission: }", "4: permission has no value"},
	{"kind: Quota\nlimits: {request_percentage: 1}", "1: the quota has no entity"},
	{"kind: Quota\nuser: u\nlimits: {}", "3: limits is empty"},
	{"kind: Quota\nuser: u\nlimits: {connection_creation_rate: 1}", "3: connection_creation_rate does not apply"},
	{"kind: User\nname: u\nmechanisms: [PLAIN]", "3: invalid mechanism"},

	// None of these errors may repeat the password.
	{"s3cret", "1: the document must be a mapping"},
	{"kind: User\nname: u\npassword: s3cret", "3: password must name its source"},
	{"kind: User\nname: u\npassword: {s3cret}", "3: password must name its source"},
	{"kind: User\nname: u\npassword: *s3cret", "3: invalid YAML"},
	{scramUser + "    password: {value: s3cret}", "7: password must name its source"},
	{secret + "data: {password: s3cret!}", "4: a value in data is not valid Base64"},
	{secret + "stringData: {password: !s3cret }", "4: a value in stringData has a YAML tag"},
	{secret + "stringData: {password: !!int s3cret, other: [s3cret]}", "4: "},

	{"a: " + strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth), "1: the document is nested more than"},
	{strings.Repeat("[", 100_000), "1: invalid YAML: the document is nested more than"},
	{"# large\n[" + strings.Repeat("a,", maxSeparators) + "]", "2: the document has more than 500000 lines"},
	{"a: &a [*a]", "1: the document is nested more than"},
	{"a: &a " + strings.Repeat("x", 1000) + aliasLevel("b", "a") + aliasLevel("c", "b") + aliasLevel("d", "c"),
		"4: YAML aliases expand to more than"},
}

func aliasLevel(name, of string) string {
	return fmt.Sprintf("\n%s: &%[1]s [%s]", name, strings.Repeat("*"+of+",", 50))
}

func TestInvalidInput(t *testing.T) {
	for _, c := range invalidInputs {
		_, err := Parse("f", c[0])
		if err == nil || !strings.HasPrefix(err.Error(), "f:"+c[1]) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%.200s\nerror %v, want f:%s", c[0], err, c[1])
		}
	}
}

func TestDocumentLimit(t *testing.T) {
	for _, text := range []string{"---\n---\n---\n", "kind: List\nitems: [{kind: List}, {kind: List}]"} {
		m := newManifest()
		m.documents = maxDocuments - 2
		m.parse("f", ".", text)
		if _, err := m.finish(); err == nil || !strings.Contains(err.Error(), "more than 100000 documents") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestConfigValues(t *testing.T) {
	for line, want := range map[string]string{
		"retention.ms: 6.048e+08":           "604800000",
		"retention.ms: 604_800_000":         "604800000",
		"retention.ms: 7 days":              "604800000",
		"retention.ms: 9223372036854775807": "9223372036854775807",
		"retention.ms: 010":                 "010",
		"retention.ms: 1.5":                 "1.5",
		"segment.bytes: 1GiB":               "1073741824",
		"cleanup.policy: [compact, delete]": "compact,delete",
		"cleanup.policy: []":                "",
		"min.cleanable.dirty.ratio: .10":    "0.1",
		"vendor.key: 1e3":                   "1e3",
	} {
		m, err := Parse("f", topic+"config:\n  "+line)
		if err != nil {
			t.Fatal(err)
		}
		if key, _, _ := strings.Cut(line, ":"); m.State.Topics["t"].Config[key] != want {
			t.Errorf("%s: %v, want %q", line, m.State.Topics["t"].Config, want)
		}
	}
}

func writeFiles(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLoad(t *testing.T) {
	named := func(name string) string { return "kind: Topic\nname: " + name }
	linked := writeFiles(t, map[string]string{"d.yaml": named("d")})
	dir := writeFiles(t, map[string]string{"a.yaml": named("a"), "sub/b.YML": named("b"), "README.md": "text",
		"c.json": "{\n\t\"kind\": \"Topic\",\n\t\"name\": \"c\"\n}", ".github/ci.yaml": "on: push",
		"kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization"})
	for link, target := range map[string]string{"loop": dir, "linked": linked} {
		if err := os.Symlink(target, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	m, err := Load([]string{dir, filepath.Join(dir, "sub"), "-", "-"}, strings.NewReader(named("e")))
	if err != nil || len(m.State.Topics) != 5 {
		t.Fatalf("%+v, %v; want the topics a to e", m, err)
	}
	certificateOnly := kafkaUser + "  authentication: {type: tls}"
	if _, err := Load([]string{"-"}, strings.NewReader(certificateOnly)); err != nil {
		t.Errorf("a user that needs no change: %v", err)
	}
	for stdin, want := range map[string]string{
		named("b"):                          "standard input:1: topic b is already defined at " + dir,
		"\n":                                "standard input is empty",
		strings.Repeat(" ", MaxFileBytes+1): "larger than the limit",
	} {
		if _, err := Load([]string{dir, "-"}, strings.NewReader(stdin)); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestPasswords(t *testing.T) {
	const password = "pä ss"
	files := map[string]string{"u/password": password, "s/k": password, "two-lines": "a\nb"}
	valid := []string{
		"{kind: User, name: u}",
		"{kind: User, name: u, password: {env: PASSWORD}}",
		scramUser,
		scramUser + "    password: {valueFrom: {secretKeyRef: {name: s, key: k}}}",
	}
	for encoding, content := range variants.Of(password + "\n") {
		files[encoding] = content
		valid = append(valid, fmt.Sprintf("{kind: User, name: u, password: {file: %q}}", encoding))
	}
	dir := writeFiles(t, files)
	t.Setenv("PASSWORD", password)
	check := func(text, want string) {
		t.Helper()
		m := newManifest()
		m.parse("f", dir, text)
		got, err := m.Password("u", dir)
		if len(m.errs) > 0 || string(got) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s\n%q, %v, %v; want %s", text, string(got), m.errs, err, want)
		}
	}
	for _, text := range valid {
		check(text, password)
	}
	inNamespace := func(namespace, value string) string {
		return fmt.Sprintf("---\n{kind: Secret, metadata: {name: u, namespace: %s}, stringData: {password: %s}}\n",
			namespace, value)
	}
	check(scramUser+inNamespace("two", "wrong")+inNamespace("one", "right"), "right")
	check(scramUser+inNamespace("one", "a")+inNamespace("one", "b"), "different values")
	check(scramUser+"    password: {valueFrom: {secretKeyRef: {name: s, key: ../../k}}}", "cannot be a file name")
	check("{kind: User, name: u, password: {file: two-lines}}", "more than one line")
}

func requireRoundTrip(t interface{ Fatalf(string, ...any) }, state plan.State) {
	for _, encode := range []func(plan.State) ([]byte, error){YAML, JSON} {
		text, err := encode(state)
		if err != nil {
			t.Fatalf("%v", err)
		}
		m, err := Parse("export", string(text))
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		if !reflect.DeepEqual(m.State, state) {
			t.Fatalf("%s\nreads as\n%#v, want\n%#v", text, m.State, state)
		}
	}
}

func TestExportRoundTrip(t *testing.T) {
	special := rapid.SampledFrom([]string{"null", "~", "007", "1e3", "true", "no", "*", "<<", "2026-01-01",
		" a ", "a: b", "#", "a\n---\nb", "\n", "\ufeff", "\u0085", "\u2028", "\x7f", "=", plan.Default})
	name := rapid.OneOf(special, rapid.StringN(1, 5, -1))
	rapid.Check(t, func(t *rapid.T) {
		s := plan.NewState()
		s.Topics[rapid.SampledFrom([]string{"null", "007", "1e3", "-", "true"}).Draw(t, "topic")] = plan.Topic{
			Partitions: 1, ReplicationFactor: 1,
			Config: map[string]string{name.Draw(t, "key"): strings.TrimSpace(name.Draw(t, "value"))}}
		s.Users[name.Draw(t, "user")] = []string{"SCRAM-SHA-512"}
		for range 3 {
			s.ACLs[plan.ACL{Principal: "User:" + name.Draw(t, "principal"), Host: "*", Name: name.Draw(t, "resource"),
				Operation:  kmsg.ACLOperation(rapid.IntRange(2, 15).Draw(t, "operation")),
				Permission: kmsg.ACLPermissionType(rapid.IntRange(2, 3).Draw(t, "permission")),
				Pattern:    kmsg.ACLResourcePatternType(rapid.IntRange(3, 4).Draw(t, "pattern")),
				Type:       rapid.SampledFrom([]kmsg.ACLResourceType{2, 3, 5, 6, 7}).Draw(t, "type")}] = true
		}
		s.Quotas[plan.Entity{User: name.Draw(t, "user"), ClientID: name.Draw(t, "client")}] = map[string]string{
			"request_percentage": FormatNumber(rapid.Float64Range(1e-9, 1e30).Draw(t, "quota"))}
		requireRoundTrip(t, s)
	})
}

func TestQuotasWithThreeDecimalsRoundTrip(t *testing.T) {
	s := plan.NewState()
	s.Quotas[plan.Entity{User: "a"}] = map[string]string{"request_percentage": "256.125",
		"controller_mutation_rate": "1.125"}
	requireRoundTrip(t, s)
}

var positioned = regexp.MustCompile(`^f:[1-9]\d*: \PC+$`)

// FuzzManifest checks that every error is one printable line with a position, and that an accepted
// input has the same meaning after an export.
func FuzzManifest(f *testing.F) {
	for _, c := range invalidInputs {
		if len(c[0]) < 1000 {
			f.Add(c[0])
		}
	}
	for _, name := range []string{"native", "strimzi"} {
		text, err := os.ReadFile("../../cli/testdata/apply/" + name + ".yaml")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		m, err := Parse("f", text)
		if err == nil {
			requireRoundTrip(t, m.State)
			return
		}
		for line := range strings.SplitSeq(err.Error(), "\n") {
			if !positioned.MatchString(line) {
				t.Fatalf("error %q", line)
			}
		}
	})
}
