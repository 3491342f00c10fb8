package quantity

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// timeSuffixes are the units that the name of a property can end with.
var timeSuffixes = map[string]time.Duration{
	"ms": time.Millisecond, "seconds": time.Second, "minutes": time.Minute, "hours": time.Hour, "days": day,
}

// otherSizes are the properties that count bytes although their names do not end with ".bytes".
var otherSizes = []string{"batch.size", "buffer.memory", "max.request.size", "log.cleaner.dedupe.buffer.size",
	"metadata.log.max.record.bytes.between.snapshots", "sasl.server.max.receive.size"}

func isSize(key string) bool {
	return strings.HasSuffix(key, ".bytes") || slices.Contains(otherSizes, key)
}

func isRate(key string) bool {
	return strings.HasSuffix(key, ".bytes.per.second") || strings.HasSuffix(key, ".throttled.rate")
}

// timeUnit returns the unit of a property that is a duration, and 0 for any other.
func timeUnit(key string) time.Duration { return timeSuffixes[key[strings.LastIndex(key, ".")+1:]] }

// Property converts the value of a broker, topic, group or client property to the plain number that Kafka expects,
// such as 7d to 604800000 for retention.ms. It returns any other value unchanged, for the caller or the broker to
// validate. The only error is an ambiguous unit.
func Property(key, value string) (string, error) {
	if _, err := strconv.ParseFloat(withoutSpaces(value), 64); err == nil {
		return value, nil // no unit
	}
	var n int64
	var err error
	switch base := timeUnit(key); {
	case base != 0:
		if err := CheckDuration(value); err != nil {
			return value, err
		}
		var number float64
		var isWhole bool
		number, err = durationIn(value, base)
		if n, isWhole = whole(number); !isWhole {
			return value, nil
		}
	case isRate(key):
		if err := CheckRate(value); err != nil {
			return value, err
		}
		n, err = ParseRate(value)
	case isSize(key):
		n, err = ParseSize(value)
	default:
		return value, nil
	}
	if err != nil {
		return value, nil
	}
	return strconv.FormatInt(n, 10), nil
}
