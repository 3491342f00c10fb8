package registry_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/odradektest"
)

func TestOversizedInputIsRejectedWithBoundedMemory(t *testing.T) {
	inMemory(t, func(t *testing.T, _ *odradektest.Broker, a api) {
		repeat := strings.Repeat
		for _, c := range []struct{ subject, fields, want string }{
			{"s", `"schema":"` + repeat("x", 1_000_001) + `"`, "42209 "},
			{"s", `"schema":"x","metadata":{"sensitive":[` + repeat(`"",`, 400_000) + `""]}`, "42209 "},
			{"s", `"schema":"x","ruleSet":{"domainRules":[` + repeat(`{},`, 300_000) + `{}]}`, "42201 "},
			{repeat("s", 1025), `"schema":"x"`, "42208 "},
			{"s", `"schema":"x","references":[` + repeat("{},", 100) + `{}]`, "42201 Invalid schema: it has 101"},
			{"s", `"schema":"x","references":[` + repeat("{},", 400_000) + `{}]`, "42201 "},
			{"s", `"schema":"` + repeat("[", 500_000) + `"`, "42201 "},
			{"s", `"schemaType":"PROTOBUF","schema":"` + repeat("message M{", 50_000) + `"`, "42201 "},
			{"s", `"x":` + repeat("[", 500_000), "400 "},
			{"s", repeat(" ", 4<<20), "413 "},
		} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			got := a.send("POST /subjects/" + c.subject + "/versions {" + c.fields + "}")
			runtime.ReadMemStats(&after)
			allocated := after.TotalAlloc - before.TotalAlloc
			if !strings.HasPrefix(got, c.want) || allocated > 48<<20 {
				t.Errorf("%.60s: allocated %d bytes for the response %.200s", c.fields, allocated, got)
			}
		}
	})
}

func TestTheLargestSchemaFitsATopicWithKafkasDefaultLimit(t *testing.T) {
	inMemory(t, func(t *testing.T, _ *odradektest.Broker, a api) {
		text := `{"type":"int","note":"` + strings.Repeat(`\"`, 499_988) + `"}`
		a.send(fmt.Sprintf(`POST /subjects/a/versions {"schema":%q}`, text))
		if got := a.send("GET /schemas/ids/1/schema"); got != text || len(text) != 1_000_000 {
			t.Errorf("got %.200s for %d bytes", got, len(text))
		}
	}, odradektest.Topic("_schemas", 1, "max.message.bytes=1048588"))
}

func TestRateLimit(t *testing.T) {
	inMemory(t, func(_ *testing.T, _ *odradektest.Broker, a api) {
		const allowed, limited = "DELETE /subjects/a => 40401 *\n", "DELETE /subjects/a => 42901 *\n"
		a.run(strings.Repeat(allowed, 20) + limited + "GET /subjects => []")
		time.Sleep(time.Second) // simulated
		a.run(allowed + allowed + limited)
	}, odradektest.Set("schema.registry.max.writes.per.second", "2"))
}

func TestReferenceDepthIsLimitedForImportsToo(t *testing.T) {
	inMemory(t, func(_ *testing.T, _ *odradektest.Broker, a api) {
		a.run(`PUT /mode {"mode":"IMPORT"} => {"mode":"IMPORT"}`)
		reference, want := "", `{"id":*`
		for id := 1; id <= 34; id++ {
			if id == 34 {
				want = "42201 *32 levels*"
			}
			a.run(fmt.Sprintf(`POST /subjects/s/versions {"id":%d,"schemaType":"JSON","schema":"{}",`+
				`"references":[%s]} => %s`, id, reference, want))
			reference = fmt.Sprintf(`{"name":"%d.json","subject":"s","version":%[1]d}`, id)
		}
	})
}
