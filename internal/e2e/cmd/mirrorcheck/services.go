package mirrorcheck

import (
	"io"
	"net/http"
	"strings"

	"odradek/internal/e2e/brokers"
)

// services tests the schema registry, the HTTP API and the metrics of a mirror's cluster.
func services(r *run) {
	proxy := brokers.FreeAddress()
	source := r.odradek("source", 1, "schema.registry.listener="+brokers.FreeAddress())
	c := r.odradek("target", 1, "schema.registry.listener="+brokers.FreeAddress(), "http.proxy.listener="+proxy,
		"mirror.sync.interval.ms=200")
	post := func() string {
		resp := must(http.Post("http://"+proxy+"/topics/t", "application/vnd.kafka.json.v2+json",
			strings.NewReader(`{"records":[{"value":"http"}]}`)))
		defer resp.Body.Close()
		return resp.Status + " " + strings.TrimSpace(string(must(io.ReadAll(resp.Body))))
	}
	const register = `echo '"long"' | odradek schema register other -`
	source.sh(`odradek topic create t; echo '"string"' | odradek schema register t-value -; echo 1 | odradek produce t`)
	c.allow(source)
	c.sh("odradek mirror create source --topic '*' --topic _schemas; odradek mirror status source --wait")
	r.await("the registry has the schema", func() bool {
		_, stdout, _ := r.shell(c.bootstrap, "odradek schema get t-value")
		return strings.Contains(stdout, `"string"`)
	})
	c.fails("a schema before the promotion", register, "")
	report("an HTTP record before the promotion: %s", post())
	_, metrics, err := c.nodes[0].Get(r.ctx, "/metrics/detail")
	require(err == nil && strings.Contains(metrics, `odradek_mirror_recovery_point_age_seconds{mirror="source"}`),
		"the mirror has no metrics: %v", err)
	c.sh("odradek mirror promote source --source source.properties --idle 1s\n" + register)
	post()
	got := c.sh("odradek consume t --from earliest; odradek schema get t-value")
	require(strings.HasPrefix(got, "1\n\"http\"\n") && strings.Count(got, "http") == 1, "after the promotion: %q", got)
	report("the registry and the HTTP API accept writes after the promotion")
}
