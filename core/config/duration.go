package config

import (
	"regexp"
	"strconv"
	"strings"
)

// isoDuration is the form PnDTnHnMn.nS of ISO 8601, with the signs that Java's Duration allows.
var isoDuration = regexp.MustCompile(
	`(?i)^([-+]?)P(?:([-+]?\d+)D)?(?:T(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?\d+)(?:[.,](\d{0,9}))?S)?)?$`)

// parseISODuration returns a duration in milliseconds. It rejects components beyond 2^60 ms, so that sums cannot
// overflow.
func parseISODuration(text string) (ms int64, ok bool) {
	m := isoDuration.FindStringSubmatch(text)
	if m == nil || strings.ContainsAny(text[len(text)-1:], "PpTt") {
		return 0, false
	}
	for i, unit := range []int64{86_400_000, 3_600_000, 60_000, 1000} {
		if m[2+i] == "" {
			continue
		}
		n, err := strconv.ParseInt(m[2+i], 10, 64)
		if most := 1 << 60 / unit; err != nil || n > most || n < -most {
			return 0, false
		}
		ms += n * unit
	}
	fraction, _ := strconv.ParseInt((m[6] + "000")[:3], 10, 64)
	if strings.HasPrefix(m[5], "-") {
		fraction = -fraction
	}
	if ms += fraction; m[1] == "-" {
		ms = -ms
	}
	return ms, true
}
