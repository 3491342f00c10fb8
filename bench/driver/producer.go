package driver

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"odradek/bench/measure"
	"odradek/bench/payload"
)

// RecordBytes is the size of each value that the producers in internal/e2e/producers send.
const RecordBytes = 1000

// WriteRecords writes the file that a producer program takes as its argument. Each record is a key of 11 bytes and a
// JSON value.
func WriteRecords(path string, seed uint64) error {
	set, err := payload.New("json", RecordBytes, seed)
	if err != nil {
		return err
	}
	var file []byte
	for i, value := range set.Values {
		file = append(append(file, set.Keys[i]...), value...)
	}
	return os.WriteFile(path, file, 0o644)
}

// Job is one run of a producer. The program creates a client, and starts its clock when a first record has been
// acknowledged. Zero values leave the client's defaults unchanged.
type Job struct {
	Address, Topic string
	Warmup, Length time.Duration
	Records        int64 // if positive, the job ends after this many records
	Keyed          bool
	Codec          string
	CA             string // PEM file of the trusted certificate; enables TLS
	Rate           int64  // records per second, scheduled every millisecond; only for Java
	Batch          int    // batch.size; only for Java
}

// Result holds the measurements of a Job.
type Result struct {
	Records int64              // all that were acknowledged, including the warm-up
	Rate    float64            // acknowledged records per second after the warm-up
	Latency *measure.Histogram // from the call, or the scheduled send time, to the acknowledgement
}

// stride returns the distance between sampled records. It is prime, so that the samples cover all positions in a batch.
func (j Job) stride() int64 {
	if j.Rate > 0 {
		return 3
	}
	return 31
}

// Produce runs a job. The response has one line for each sampled record, with the times of its send and its
// acknowledgement in microseconds. The result is the number of records.
func (p *Process) Produce(j Job) (Result, error) {
	total := j.Warmup + j.Length
	samples, records, err := p.Call(total, j.Address, j.Topic, fmt.Sprint(total.Microseconds()),
		fmt.Sprint(cmp.Or(j.Records, math.MaxInt64)), fmt.Sprint(j.stride()), fmt.Sprint(j.Keyed), cmp.Or(j.Codec, "-"),
		cmp.Or(j.CA, "-"), fmt.Sprint(j.Rate), fmt.Sprint(j.Batch))
	if err != nil {
		return Result{}, err
	}
	return j.result(samples, records)
}

func (j Job) result(samples []string, records string) (r Result, err error) {
	number := func(text string) int64 {
		n, invalid := strconv.ParseInt(text, 10, 64)
		err = cmp.Or(err, invalid)
		return n
	}
	r = Result{Records: number(records), Latency: measure.NewHistogram()}
	from, to := j.Warmup.Microseconds(), (j.Warmup + j.Length).Microseconds()
	var inWindow, last int64
	for _, line := range samples {
		first, second, _ := strings.Cut(line, " ")
		sent, acknowledged := number(first), number(second)
		if sent >= from {
			r.Latency.Record((acknowledged - sent) * 1000)
		}
		if acknowledged >= from && acknowledged <= to {
			inWindow++
		}
		last = max(last, acknowledged)
	}
	if r.Records == j.Records {
		to = min(to, last)
	}
	if err != nil {
		return r, fmt.Errorf("invalid response from the producer: %w", err)
	} else if r.Records == 0 || to <= from {
		return r, errors.New("the producer sent no records after the warm-up")
	}
	r.Rate = float64(inWindow*j.stride()) * 1e6 / float64(to-from)
	return r, nil
}
