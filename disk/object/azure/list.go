package azure

import (
	"context"
	"encoding/xml"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"odradek/disk/object"
)

const (
	pageSize     = 1000
	maxPageBytes = 16 << 20
	maxBookmarks = 64
)

// listing is the response to List Blobs.
type listing struct {
	XMLName    xml.Name `xml:"EnumerationResults"`
	Blobs      []entry  `xml:"Blobs>Blob"`
	Prefixes   []entry  `xml:"Blobs>BlobPrefix"`
	NextMarker string
}

type entry struct {
	Name         string
	Size         int64  `xml:"Properties>Content-Length"`
	ResourceType string `xml:"Properties>ResourceType"` // set only with a hierarchical namespace
}

// List implements object.Store. The service continues a listing only from an opaque marker, so List starts at a
// bookmark or at the beginning of the prefix, and skips the keys up to after.
func (s *Store) List(ctx context.Context, prefix, after string, dirs bool) (page []object.Info, more bool, err error) {
	err = s.do(ctx, "LIST", prefix, func(c *call) error {
		if !s.hierarchical.Load() {
			page, more, err = c.listFlat(prefix, after, dirs)
		}
		if err == nil && s.hierarchical.Load() { // listFlat may have just found that out
			page, err = c.listHierarchy(prefix, after, dirs)
			more = false
		}
		return err
	})
	return page, more, err
}

func (c *call) listFlat(prefix, after string, dirs bool) (page []object.Info, more bool, err error) {
	position := c.store.bookmarks.take(prefix, after, dirs)
	for marker := position.marker; ; {
		all, next, err := c.listPage(prefix, marker, dirs)
		if e, ok := errors.AsType[*serviceError](err); ok && e.status == http.StatusBadRequest {
			return nil, false, err // the marker may be invalid, so the next attempt starts at the beginning
		}
		if len(all) > 0 {
			position = bookmark{prefix, dirs, all[0].Key, marker}
		}
		if i := slices.IndexFunc(all, func(o object.Info) bool { return o.Key > after }); i >= 0 {
			page, more = all[i:], next != ""
		}
		if len(page) > 0 || next == "" || err != nil {
			c.store.bookmarks.add(position)
			return page, more, err
		}
		marker = next
	}
}

// listPage returns one page in ascending order, and the marker of the next page. A page can be empty before the end.
func (c *call) listPage(prefix, marker string, dirs bool) (page []object.Info, next string, err error) {
	query := url.Values{"restype": {"container"}, "comp": {"list"}, "maxresults": {strconv.Itoa(pageSize)}}
	if prefix != "" {
		query.Set("prefix", prefix)
	}
	if marker != "" {
		query.Set("marker", marker)
	}
	if dirs {
		query.Set("delimiter", "/")
	}
	response, err := c.send(c.newRequest(http.MethodGet, "", query), http.StatusOK)
	if hasCode(err, blobNotFound) { // the service has taken the container for a blob
		return nil, "", errNotAzure
	} else if err != nil {
		return nil, "", err
	}
	defer response.Body.Close()
	text, err := c.watch.Append(nil, response.Body, response.ContentLength, maxPageBytes)
	if err != nil {
		return nil, "", err
	}
	var l listing
	if xml.Unmarshal(text, &l) != nil {
		return nil, "", errNotAzure
	}
	if l.NextMarker != "" && l.NextMarker == marker {
		return nil, "", errors.New("the service repeats a page of the listing")
	}
	if slices.ContainsFunc(slices.Concat(l.Blobs, l.Prefixes), func(e entry) bool { return e.ResourceType != "" }) {
		c.store.hierarchical.Store(true)
	}
	for _, blob := range l.Blobs {
		// Some tools store an empty blob for each directory.
		if blob.ResourceType != "directory" && !strings.HasSuffix(blob.Name, "/") {
			page = append(page, object.Info{Key: blob.Name, Size: blob.Size})
		}
	}
	for _, dir := range l.Prefixes {
		page = append(page, object.Info{Key: dir.Name})
	}
	slices.SortFunc(page, func(a, b object.Info) int { return strings.Compare(a.Key, b.Key) })
	return page, l.NextMarker, nil
}

// bookmark is the marker of a page that List has returned. The marker of the following page would save a request, but
// it would skip an object that has been created between the two pages since.
type bookmark struct {
	prefix   string
	dirs     bool
	firstKey string
	marker   string
}

// bookmarks holds the positions of recent listings, oldest first.
type bookmarks struct {
	mu  sync.Mutex
	all []bookmark
}

func (b *bookmarks) add(m bookmark) {
	if m.marker == "" {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.all = append(b.all[max(0, len(b.all)-maxBookmarks+1):], m)
}

// take removes and returns the closest bookmark that skips no key above after. If there is none, the marker is empty.
func (b *bookmarks) take(prefix, after string, dirs bool) bookmark {
	b.mu.Lock()
	defer b.mu.Unlock()
	best := -1
	for i, m := range b.all {
		if m.prefix == prefix && m.dirs == dirs && m.firstKey <= after &&
			(best < 0 || m.firstKey > b.all[best].firstKey) {
			best = i
		}
	}
	if best < 0 {
		return bookmark{}
	}
	m := b.all[best]
	b.all = slices.Delete(b.all, best, best+1)
	return m
}
