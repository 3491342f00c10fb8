package share

import (
	"errors"

	"odradek/core/base/coder"
)

// DetailsTag is a tagged field of DescribeShareGroupOffsets that Apache Kafka ignores. If a request
// has it, the broker responds as a partition leader instead of as a group coordinator: it lists the
// groups' share partitions that it leads, each with Details under the same tag.
const DetailsTag uint32 = 10_000

// Details holds the metrics of a share partition that are available only on its leader.
type Details struct {
	Acquired     int64
	Delayed      int64  // records that wait for a back-off or a delivery delay
	OldestAgeMs  int64  // the age of the record at the start offset; 0 if there is none or it is unknown
	OldestHolder string // the member that holds that record
	WindowFull   bool   // records are waiting, but the in-flight window is full

	DeadLettersPending int64
	DeadLettersLost    int64 // resets to 0 one day after the last loss
	DeadLettersBlocked bool
	DeadLetterError    string // why dead letters are blocked or were lost
}

var detailsFormat = coder.Format{Malformed: errors.New("malformed share partition details"), Lenient: true}

// Append appends the value of DetailsTag.
func (d *Details) Append(dst []byte) []byte {
	c := detailsFormat.Writer(dst)
	d.code(c)
	return c.Written()
}

// ParseDetails decodes the value of DetailsTag. It ignores tagged fields that later releases add.
func ParseDetails(b []byte) (d Details, err error) {
	c := detailsFormat.Reader(b)
	d.code(c)
	return d, c.Finish()
}

func (d *Details) code(c *coder.Coder) {
	coder.Int64(c, &d.Acquired)
	coder.Int64(c, &d.Delayed)
	coder.Int64(c, &d.OldestAgeMs)
	c.String(&d.OldestHolder)
	c.Bool(&d.WindowFull)
	coder.Int64(c, &d.DeadLettersPending)
	coder.Int64(c, &d.DeadLettersLost)
	c.Bool(&d.DeadLettersBlocked)
	c.String(&d.DeadLetterError)
	c.End()
}
