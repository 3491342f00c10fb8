package httpproxy

import (
	"net/http"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/internal/testkit/need"
)

// The quota delays the last record for longer than deliveryTimeout and requestTimeout.
func TestQuotaOnlyDelaysAProduceRequest(t *testing.T) {
	need.Long(t)
	t.Parallel()
	f := start(t, "quota.window.num=2")
	f.create("t", 1)
	must(t, f.kafka.Admin().AlterQuotas(t.Context(), clientlib.QuotaEntity{"client-id": "odradek-http-proxy"},
		map[string]float64{"producer_byte_rate": 40_000}))
	records := strings.Repeat(`{"value":"`+strings.Repeat("x", 100_000)+`"},`, 30)
	f.expect("/topics/t", "json", `{"records":[`+records+`{"value":1}]}`, http.StatusOK, `"offset":30`)
}
