package telemetry

import (
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers of OTLP's MetricsData and of the messages in it.
const (
	dataResourceMetrics, resourceMetricsResource, resourceMetricsScopes = 1, 1, 2
	resourceAttributes, scopeMetrics                                    = 1, 2
	metricName, metricGauge, metricSum, metricHistogram, metricSummary  = 1, 5, 7, 9, 11
	dataPoints, sumTemporality, temporalityDelta                        = 1, 2, 1
	pointDouble, pointInt, pointAttributes                              = 4, 6, 7
	attributeKey, attributeValue                                        = 1, 2
	valueString, valueBool, valueInt, valueDouble                       = 1, 2, 3, 4
)

// series is one data point, with its name and labels converted to Prometheus conventions.
type series struct {
	key   string // the metric name and the sorted NAME=VALUE labels, separated by zero bytes
	value float64
	delta bool
}

// decoder extracts gauges and sums. It builds no tree of messages, so its memory is bounded by the limits on series.
type decoder struct {
	series    []series
	dropped   int
	malformed bool
}

type field struct {
	number  protowire.Number
	content []byte // the value of a length-delimited field
	bits    uint64 // the value of a numeric field
	encoded []byte // the complete field, including its tag
}

// fields iterates over a message, and sets malformed if it cannot reach the end.
func (d *decoder) fields(message []byte) iter.Seq[field] {
	return func(yield func(field) bool) {
		for len(message) > 0 {
			number, kind, tag := protowire.ConsumeTag(message)
			f, size := field{number: number}, -1
			switch rest := message[max(tag, 0):]; {
			case tag < 0:
			case kind == protowire.BytesType:
				f.content, size = protowire.ConsumeBytes(rest)
			case kind == protowire.VarintType:
				f.bits, size = protowire.ConsumeVarint(rest)
			case kind == protowire.Fixed64Type:
				f.bits, size = protowire.ConsumeFixed64(rest)
			case kind == protowire.Fixed32Type:
				_, size = protowire.ConsumeFixed32(rest)
			}
			if d.malformed = d.malformed || size < 0; size < 0 {
				return
			}
			if f.encoded, message = message[:tag+size], message[tag+size:]; !yield(f) {
				return
			}
		}
	}
}

// each visits the content of every field at a path of field numbers.
func (d *decoder) each(message []byte, visit func([]byte), path ...protowire.Number) {
	if len(path) == 0 {
		visit(message)
		return
	}
	for f := range d.fields(message) {
		if f.number == path[0] {
			d.each(f.content, visit, path[1:]...)
		}
	}
}

func (d *decoder) last(message []byte, number protowire.Number) (found field) {
	for f := range d.fields(message) {
		if f.number == number {
			found = f
		}
	}
	return found
}

func decode(metricsData []byte) *decoder {
	d := &decoder{}
	d.each(metricsData, d.metric, dataResourceMetrics, resourceMetricsScopes, scopeMetrics)
	return d
}

func (d *decoder) metric(message []byte) {
	name := string(d.last(message, metricName).content)
	name = "kafka_client_" + identifier(strings.TrimPrefix(name, "org.apache.kafka."))
	for f := range d.fields(message) {
		switch {
		case f.number == metricGauge || f.number == metricSum:
			delta := f.number == metricSum && d.last(f.content, sumTemporality).bits == temporalityDelta
			d.each(f.content, func(point []byte) { d.point(name, delta, point) }, dataPoints)
		case f.number >= metricHistogram && f.number <= metricSummary: // KIP-714 defines none of these
			d.dropped++
		}
	}
}

func (d *decoder) point(name string, delta bool, message []byte) {
	s, size := series{delta: delta}, len(name)
	var labels []string
	for f := range d.fields(message) {
		switch f.number {
		case pointDouble:
			s.value = math.Float64frombits(f.bits)
		case pointInt:
			s.value = float64(int64(f.bits))
		case pointAttributes:
			if label := d.label(f.content); label != "" && size <= maxSeriesBytes {
				labels, size = append(labels, label), size+1+len(label)
			}
		}
	}
	if size > maxSeriesBytes || len(d.series) == maxSeriesPerClient {
		d.dropped++
		return
	}
	slices.Sort(labels)
	labels = slices.CompactFunc(labels, func(a, b string) bool {
		return strings.HasPrefix(b, a[:strings.IndexByte(a, '=')+1])
	})
	s.key = strings.Join(append([]string{name}, labels...), "\x00")
	d.series = append(d.series, s)
}

// label returns NAME=VALUE, or "" for an attribute that cannot be a label or that the broker sets itself.
func (d *decoder) label(attribute []byte) string {
	name := strings.TrimLeft(identifier(string(d.last(attribute, attributeKey).content)), "_0123456789")
	var value string
	for f := range d.fields(d.last(attribute, attributeValue).content) {
		switch f.number {
		case valueString:
			value = strings.ReplaceAll(string(f.content), "\x00", "")
		case valueBool:
			value = strconv.FormatBool(f.bits != 0)
		case valueInt:
			value = strconv.FormatInt(int64(f.bits), 10)
		case valueDouble:
			value = strconv.FormatFloat(math.Float64frombits(f.bits), 'g', -1, 64)
		}
	}
	if name == "" || value == "" || slices.Contains(clientLabels, name) {
		return ""
	}
	return name + "=" + value
}

func identifier(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, text)
}
