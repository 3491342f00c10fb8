// Package label builds Prometheus samples from label values of any content. Prometheus requires UTF-8, but a path, a
// group ID or a client ID can hold any bytes. Every collector must create its samples here.
package label

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
)

// Escape replaces each byte that is not valid UTF-8 with U+FFFD and the byte's two hexadecimal digits. It also escapes
// the bytes of U+FFFD itself, so different values never give the same result. All other text is unchanged.
func Escape(value string) string {
	if !strings.ContainsRune(value, utf8.RuneError) { // this also finds invalid bytes
		return value
	}
	var out []byte
	for value != "" {
		r, size := utf8.DecodeRuneInString(value)
		if r == utf8.RuneError {
			size, out = 1, fmt.Appendf(out, "%c%02X", utf8.RuneError, value[0])
		} else {
			out = append(out, value[:size]...)
		}
		value = value[size:]
	}
	return string(out)
}

func escapeAll(values []string) []string {
	out := make([]string, len(values))
	for i, value := range values {
		out[i] = Escape(value)
	}
	return out
}

// Sample returns a counter or gauge sample. It panics if the number of values does not match desc.
func Sample(desc *prometheus.Desc, kind prometheus.ValueType, value float64, values ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, kind, value, escapeAll(values)...)
}

// Histogram returns a histogram sample. It panics if the number of values does not match desc.
func Histogram(
	desc *prometheus.Desc, count uint64, sum float64, buckets map[float64]uint64, values ...string,
) prometheus.Metric {
	return prometheus.MustNewConstHistogram(desc, count, sum, buckets, escapeAll(values)...)
}
