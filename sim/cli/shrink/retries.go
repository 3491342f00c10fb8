package shrink

import (
	"fmt"
	"strings"

	"odradek/sim"
)

// A client retries without telling its application, so the history has neither rejections nor retries. These patterns
// find them in the trace.
var (
	produceRequest = lazyPattern(`^> Request (conn=\d+ corr=\d+) Produce v=\d+ client="(c\d+)" (.*)`)
	producedBatch  = lazyPattern(`(\S+)\[[^\]]* n=(\d+) size=\d+ (crc=\w+)(?:[^\]]* seq=(\d+))?`)
	produceReply   = lazyPattern(`(?m)^Reply (conn=\d+ corr=\d+) Produce (.*)`)
	produceResult  = lazyPattern(`(\S+)([!@])(\S+)`)
)

// sentBatch is one batch over all attempts to write it.
type sentBatch struct {
	name    string
	answers []attempt
	sends   int
}

// attempt is the arrival of a retry at a broker, or a broker's response.
type attempt struct {
	Line
	partition string
	repeats   int
}

// attempts collects the rejections and retries of the clients' batches.
type attempts struct {
	batches  map[string]*sentBatch // by client, partition and checksum
	inFlight map[string]*sentBatch // by node, request and partition
	order    []*sentBatch
}

// hear takes one entry of the trace: an event of a node, with its effects.
func (a *attempts) hear(at sim.Time, node, entry string) {
	if !strings.Contains(entry, " Produce ") {
		return
	}
	if a.batches == nil {
		a.batches, a.inFlight = map[string]*sentBatch{}, map[string]*sentBatch{}
	}
	if request := produceRequest().FindStringSubmatch(entry); request != nil {
		for _, m := range producedBatch().FindAllStringSubmatch(request[3], -1) {
			client, partition := request[2], m[1]
			b := a.batch(client, partition, m[3], m[4])
			a.inFlight[node+request[1]+partition] = b
			b.sends++
			if b.sends > 1 {
				b.note(partition, Line{At: at, Who: client, Text: "retries " + b.name})
			}
		}
	}
	for _, reply := range produceReply().FindAllStringSubmatch(entry, -1) {
		for _, m := range produceResult().FindAllStringSubmatch(reply[2], -1) {
			key := node + reply[1] + m[1]
			switch b := a.inFlight[key]; {
			case b == nil:
			case m[2] == "!":
				b.note(m[1], Line{At: at, Who: node, Text: "rejects " + b.name + " with " + m[3]})
			case b.sends > 1:
				b.note(m[1], Line{At: at, Who: node,
					Text: "acknowledges the retry of " + b.name + " at offset " + m[3]})
			}
			delete(a.inFlight, key)
		}
	}
}

func (a *attempts) batch(client, partition, checksum, sequence string) *sentBatch {
	key := client + partition + checksum
	if a.batches[key] == nil {
		b := &sentBatch{name: client + "'s batch for " + partition}
		if sequence != "" {
			b.name += " (sequence " + sequence + ")"
		}
		a.batches[key], a.order = b, append(a.order, b)
	}
	return a.batches[key]
}

// note adds a line, or counts it if the batch already has the same one.
func (b *sentBatch) note(partition string, l Line) {
	for i := range b.answers {
		if earlier := &b.answers[i]; earlier.Who == l.Who && earlier.Text == l.Text {
			earlier.repeats++
			return
		}
	}
	l.Sort = Client
	b.answers = append(b.answers, attempt{Line: l, partition: partition})
}

// lines returns the attempts in one partition, or in all if the name is empty.
func (a *attempts) lines(partition string) (list []Line) {
	for _, b := range a.order {
		for _, x := range b.answers {
			if x.repeats > 0 {
				x.Text += fmt.Sprintf(" (the first of %d times)", x.repeats+1)
			}
			if partition == "" || x.partition == partition {
				list = append(list, x.Line)
			}
		}
	}
	return list
}
