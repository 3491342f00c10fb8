package console

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/internal/admin/restore"
)

const (
	pointsPerPage    = 10
	inventoriesKept  = 8
	inventoryTTL     = time.Minute // the page refreshes more often, and object stores charge for requests
	inventoryTimeout = time.Minute
)

// inventoryKey identifies one page of restore points.
type inventoryKey struct {
	source         restore.Source
	newest, before int64
}

// inventoryRead is one read of the object store.
type inventoryRead struct {
	key    inventoryKey
	at     time.Time
	result *restore.Inventory
	err    error
}

// inventoryCache reads the object store for all sessions, one read at a time.
type inventoryCache struct {
	mu      sync.Mutex
	reads   []inventoryRead // oldest first
	running chan struct{}   // closed when the running read ends; nil if there is none
}

// latest returns the last read of a page, which is zero if there is none. If it is outdated, latest starts a read
// unless one is running, and returns a channel that is closed when the running read ends.
func (c *inventoryCache) latest(key inventoryKey) (last inventoryRead, running <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, read := range c.reads {
		if read.key.source == key.source && read.key.before == key.before {
			last = read
		}
	}
	if last.key == key && time.Since(last.at) < inventoryTTL {
		return last, nil
	}
	if c.running == nil {
		c.running = make(chan struct{})
		go c.read(key)
	}
	return last, c.running
}

func (c *inventoryCache) read(key inventoryKey) {
	ctx, cancel := context.WithTimeout(context.Background(), inventoryTimeout)
	defer cancel()
	result, err := restore.ReadInventory(ctx, key.source, key.before, pointsPerPage)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads = append(c.reads[max(len(c.reads)+1-inventoriesKept, 0):], inventoryRead{key, time.Now(), result, err})
	close(c.running)
	c.running = nil
}

// pointList is the part of the backup page that comes from the object store.
type pointList struct {
	restore.Inventory
	At    time.Time
	Older int64 // the parameter before of the next page
	Paged bool  // this is not the first page
}

// listPoints adds the restore points to a page. It uses the console's access to the store, so the brokers must have
// reported the state of the backup to the user, which proves the user's permission.
func (c *Console) listPoints(r *http.Request, page *backupPage) {
	key := inventoryKey{c.options.Backup, page.Newest.Number, math.MaxInt64}
	key.source.StoreID = page.StoreID
	if key.source.URL == "" {
		page.NoList = "To list all points with their sizes, start odradek console with --backup-url."
		return
	}
	if before, err := strconv.ParseInt(r.URL.Query().Get("before"), 10, 64); err == nil {
		key.before = before
	}
	read, running := c.inventories.latest(key)
	if running != nil {
		select {
		case <-running:
			read, _ = c.inventories.latest(key)
		case <-time.After(brokerTimeout):
		}
	}
	page.Doubt = c.doubtAbout(&read)
	switch {
	case read.err != nil:
	case read.result == nil:
		page.NoList = "The console is still reading the object store."
	default:
		page.List = &pointList{Inventory: *read.result, At: read.at, Paged: key.before != math.MaxInt64}
		page.List.Points = slices.Clone(read.result.Points)
		for i := range page.List.Points {
			p := &page.List.Points[i]
			p.Damaged = p.Damaged || p.Number <= page.DamagedUpTo
			page.List.Older = p.Number
		}
	}
}

// doubtAbout explains why a read does not confirm the newest restore point, or returns "". The brokers notice a loss in
// the store only when they next use it.
func (c *Console) doubtAbout(read *inventoryRead) string {
	urlSetting, keySetting := "--backup-url", "--key-file"
	if c.options.Node != nil {
		urlSetting, keySetting = "tier.url", "tier.encryption.key.file"
	}
	switch {
	case read.err != nil: // the error names the flag of odradek restore
		return "The console cannot read the object store: " +
			strings.ReplaceAll(read.err.Error(), "at --from", "at "+urlSetting)
	case read.result == nil || read.key.before != math.MaxInt64:
		return ""
	case len(read.result.Points) == 0 || read.result.Points[0].Number < read.key.newest:
		return fmt.Sprintf("The object store does not list point %d, which the brokers reported. Check %s, and run "+
			"odradek tier verify.", read.key.newest, urlSetting)
	case read.result.Points[0].Unreadable:
		return fmt.Sprintf("The console cannot read point %d. If the backup is encrypted, %s must have its key. "+
			"Otherwise, run odradek tier verify.", read.result.Points[0].Number, keySetting)
	}
	return ""
}

// sizeTopics sets the size of each topic in the first listed restore point. The size is unknown if the point lacks the
// topic, or if the user may not describe the topic.
func (p *backupPage) sizeTopics(topics []clientlib.Topic) {
	if p.List == nil || len(p.List.Points) == 0 || p.List.Points[0].Unreadable {
		return
	}
	point, sizes := &p.List.Points[0], map[string]int64{}
	for i := range topics {
		if bytes, ok := point.TopicBytes[topics[i].ID]; ok {
			sizes[topics[i].Name] = bytes
		}
	}
	p.SizedAt = point.Number
	for i := range p.Rows {
		p.Rows[i].Data = -1
		if bytes, ok := sizes[p.Rows[i].Topic]; ok {
			p.Rows[i].Data = bytes
		}
	}
}
