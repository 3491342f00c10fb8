package jobs

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

var (
	costPartitions = flag.Int("cost-partitions", 400, "partitions of TestRestoreDownloads")
	costPoints     = flag.Int("cost-points", 60, "restore points of TestRestoreDownloads")
)

// removeLinks rewrites all packs in the format of older releases, which wrote no links. The packs must not be
// encrypted.
func (c *cluster) removeLinks() {
	for _, key := range c.keys(".pack") {
		o, err := object.Probe[object.Pack](context.Background(), c.runner.bucket, key)
		if err != nil {
			c.t.Fatalf("%v", err)
		}
		tail := int64(object.HeaderSize)
		for _, cut := range o.Footer.Cuts {
			for _, run := range cut.Runs {
				if last := run.Chunks[len(run.Chunks)-1]; run.Part == 0 {
					tail = last.Pos + last.Bytes
				}
			}
		}
		data, _ := c.store.Bytes(key)
		e, _ := object.Keyring{}.NewEnvelope(object.KindPack, tail, nil)
		body := slices.Concat(e.Header[:], data[object.HeaderSize:tail])
		c.store.Set(key, e.AppendTail(body, object.Encode(o.Footer)))
	}
	c.restart()
}

// downloadedBytes returns the number of bytes that the restore command and three brokers download to restore the given
// partitions.
func (c *cluster) downloadedBytes(point int64, logs []*testLog) int {
	var ids []stream.ID
	for _, l := range logs {
		ids = append(ids, l.id)
	}
	c.countRequests(func() {
		p, err := c.reader().Open(context.Background(), c.root.Store, point)
		if err == nil {
			err = p.Verify(context.Background(), ids)
		}
		for i := 0; err == nil && i < len(ids); i++ {
			_, err = p.Oldest(context.Background(), ids[i])
		}
		if err != nil {
			c.t.Fatalf("%v", err)
		}
		for broker := range min(3, len(logs)) {
			c.restart()
			for i := broker; i < len(logs); i += 3 {
				logs[i].checkPoint(point, 0, logs[i].next)
			}
		}
	})
	return c.store.downloaded
}

// neededBytes returns the total size of the given partitions' batches and of their entries in pack indexes.
func (c *cluster) neededBytes(logs []*testLog) (bytes int) {
	for _, key := range c.keys(".pack") {
		o, _ := object.Probe[object.Pack](context.Background(), c.runner.bucket, key)
		for _, l := range logs {
			if cut := o.Footer.Cut(l.id); cut.From < cut.End {
				bytes += len(object.Encode(&object.Pack{Cuts: []object.PackedCut{*cut}}))
			}
		}
	}
	for _, l := range logs {
		for _, b := range l.batches {
			bytes += len(b.Data)
		}
	}
	return bytes
}

// TestRestoreDownloads uses the worst case, one tiny batch for each partition and point. Run it with
// -cost-partitions 2000 -cost-points 360 for the size that the manual names.
func TestRestoreDownloads(t *testing.T) {
	partitions, count := *costPartitions, *costPoints
	for name, writes := range map[string]func(partition, point int) bool{
		"active":       func(int, int) bool { return true },
		"idle":         func(partition, point int) bool { return point == 0 || partition == 0 },
		"written once": func(partition, point int) bool { return partition%count == point || partition == 0 },
	} {
		c := newCluster(t, 0, nil)
		logs := []*testLog{c.newLog('a', 0)}
		for i := range int32(partitions - 1) {
			logs = append(logs, c.newLog('b', i))
		}
		img := imageOf(t, logs)
		for point := range count {
			for i, l := range logs {
				if writes(i, point) {
					l.produce(record.NoProducer, 30)
				}
			}
			c.packAll(logs...)
			c.writePoint(img, logs...)
		}
		// The command and each broker need the point object, and the command needs the catalog.
		point, _ := c.store.Bytes(c.root.PointKey(int64(count)))
		catalog, _ := c.store.Bytes(c.keys(".catalog")[0])
		for _, chosen := range [][]*testLog{logs, logs[:1]} {
			got := c.downloadedBytes(int64(count), chosen)
			need := c.neededBytes(chosen) + len(catalog) + len(point)*(1+min(3, len(chosen)))
			result := fmt.Sprintf("%s, %d partitions: %d bytes downloaded, %d needed", name, len(chosen), got, need)
			if t.Log(result); 2*got > 3*need {
				t.Error("too many downloads: " + result)
			}
		}
	}
}

func TestEachReaderDownloadsAPackWithoutLinksOnce(t *testing.T) {
	c := newCluster(t, 0, nil)
	var logs []*testLog
	for i := range int32(700) { // their indexes exceed object.CacheBytes
		logs = append(logs, c.newLog('a', i))
	}
	for range 50 {
		for _, l := range logs {
			l.produce(record.NoProducer, 30)
		}
		c.takePoint(logs...)
	}
	c.removeLinks()
	if got, once := c.downloadedBytes(50, logs), c.neededBytes(logs); got > 3*once {
		t.Errorf("four readers have downloaded %d bytes of packs with %d bytes", got, once)
	}
}

func TestLinksContinueAPackThatHasNone(t *testing.T) {
	c := newCluster(t, 0, nil)
	a, idle := c.newLog('a', 0), c.newLog('a', 1)
	idle.fill(1)
	for round := range 6 {
		a.fill(1)
		c.faulty = round > 3
		if c.takePoint(a, idle); round == 1 {
			c.removeLinks()
		}
		c.restart()
	}
	c.faulty = false
	a.checkPoint(6, 0, a.next)
	idle.checkPoint(6, 0, idle.next)
}
