package console

import (
	"context"
	"math"
	"sync"
	"time"

	"odradek/clientlib"
)

const (
	barsMax = 60
	// timelineTimeout is short, because the records matter more than the timeline.
	timelineTimeout = 400 * time.Millisecond
	barHeight       = 40
)

// bar is the number of records in one interval of the timeline.
type bar struct {
	At      time.Time // the start of the interval
	Records int64
	X, Y    int // SVG coordinates
	Height  int
}

// timeline computes a histogram of a topic's records over time. It reads no records: each bar is the difference between
// two offsets that the leaders look up by timestamp.
func (s *session) timeline(ctx context.Context, page *messagesPage, parts []clientlib.TopicPartition) {
	ctx, cancel := context.WithTimeout(ctx, timelineTimeout)
	defer cancel()
	admin := s.admin().Impatient(timelineTimeout)
	first, err := admin.Offsets(ctx, 0, false, parts...)
	if err != nil {
		return
	}
	last, err := admin.Offsets(ctx, clientlib.OffsetMaxTime, false, parts...)
	if err != nil { // unsupported before Kafka 3.0
		return
	}
	from, to := int64(0), int64(0)
	for _, o := range first {
		if o.Offset >= 0 && (from == 0 || o.Timestamp < from) {
			from = o.Timestamp
		}
	}
	for _, o := range last {
		to = max(to, o.Timestamp)
	}
	if from <= 0 || to-from < barsMax {
		return
	}
	ends, err := admin.Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	if err != nil {
		return
	}
	end := map[int32]int64{}
	for _, o := range ends {
		end[o.Partition] = o.Offset
	}
	step := (to-from)/barsMax + 1
	before := make([]int64, barsMax+1) // the sum of all partitions' offsets at each boundary
	var wg sync.WaitGroup
	for i := range before {
		wg.Go(func() {
			list, listErr := admin.Offsets(ctx, clientlib.OffsetSpec(from+int64(i)*step), false, parts...)
			for _, o := range list {
				if o.Offset < 0 {
					o.Offset = end[o.Partition]
				}
				before[i] += o.Offset
			}
			if listErr != nil {
				before[i] = -1
			}
		})
	}
	wg.Wait()
	bars, peak := make([]bar, barsMax), int64(1)
	for i := range bars {
		if before[i] < 0 || before[i+1] < 0 {
			return
		}
		bars[i] = bar{At: time.UnixMilli(from + int64(i)*step), Records: max(before[i+1]-before[i], 0), X: i * 10}
		peak = max(peak, bars[i].Records)
	}
	for i := range bars {
		b := &bars[i]
		// Use a square-root scale, so that one burst does not flatten the other bars.
		if b.Height = int(barHeight * math.Sqrt(float64(b.Records)/float64(peak))); b.Records > 0 {
			b.Height = max(b.Height, 1)
		}
		b.Y = barHeight - b.Height
	}
	page.Bars, page.First, page.Last = bars, time.UnixMilli(from), time.UnixMilli(to)
}
