package sharetest

import (
	"bytes"
	"os"
	"testing"
	"time"

	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/share"
	"odradek/disk/archive"
)

// TestCorruptBatchIsNotDelivered checks that corruption does not make the broker archive records. That could happen
// because a client rejects a corrupt batch, or because a corrupt base offset looks like a gap in the log.
func TestCorruptBatchIsNotDelivered(t *testing.T) {
	for name, position := range map[string]int64{"base offset": 7, "record": record.HeaderSize + 10} {
		t.Run(name, func(t *testing.T) {
			r := newFixture(t, 1)
			r.produceBatches(100, 2, 0) // more than the in-memory cache of the newest batches holds
			path := r.dir + "/data/jobs-0/00000000000000000000.log"
			var first record.Batch
			r.await("the segment file has the batches", func() bool { // write-behind writes them later
				log, err := os.ReadFile(path)
				r.must(err)
				first, err = record.ParseHeader(log)
				return err == nil && len(log) >= 100*int(first.Size)
			})
			file, err := os.OpenFile(path, os.O_WRONLY, 0)
			r.must(err)
			defer file.Close()
			_, err = file.WriteAt([]byte{9}, 3*int64(first.Size)+position)
			r.must(err)
			a := r.member("a")
			r.equal(a.fetch(500), "0-5#1")
			a.ack(0, 5, share.AckAccept)
			r.equal(a.fetch(500), errcode.CorruptMessage)
			r.equal(r.detail().StartOffset, 6)
		})
	}
}

func TestRecordingOmitsDeadLetters(t *testing.T) {
	r := newFixture(t, 1)
	r.createTopic(deadLetterTopic, 1, takeLetters)
	r.configure(useLetters, copyRecords)
	secret := []byte("confidential")
	var b record.Builder
	b.Reset(record.PlainSpec(0))
	b.Append(record.UnixMillis(time.Now().UnixMilli()), secret, secret, []record.Header{{Key: secret, Value: secret}})
	r.produceBuilt(&b, 1)
	a := r.member("a")
	r.equal(a.fetch(1), "0-0#1")
	a.ack(0, 0, share.AckReject)
	r.equal(r.awaitDeadLetters(1)[0].Value, secret)
	r.must(r.nodes[0].Stop())
	pieces, err := archive.Open(r.dir + "/recording1")
	r.must(err)
	var all []byte
	for _, p := range pieces {
		data, err := p.Bytes()
		r.must(err)
		all = append(all, data...)
	}
	r.equal([]bool{bytes.Contains(all, []byte("DeadLetterBatch")), bytes.Contains(all, secret)}, "[true false]")
}
