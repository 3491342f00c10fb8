// Package lake opens the object stores and the catalog of a broker's Iceberg tables (design record 135). Start reading
// at Open.
package lake

import (
	"cmp"
	"fmt"
	"time"

	"odradek/core/config"
	"odradek/disk/object"
	"odradek/disk/object/connect"
	"odradek/disk/object/filestore"
	"odradek/internal/services/iceberg/restcatalog"
	"odradek/internal/services/iceberg/table"
)

// Options are the properties of a broker.
type Options struct {
	URL         string        // iceberg.url
	CatalogFile string        // iceberg.catalog.file
	TierURL     string        // tier.url, which no table may overlap
	Timeout     time.Duration // tier.request.timeout.ms
}

// Lake is a store with its catalog. It is safe for concurrent use.
type Lake struct {
	Files   table.Files
	Catalog table.Catalog
	REST    *restcatalog.Catalog // nil unless it is the Catalog
}

// Open reads no catalog file and makes no request, so that neither can keep a broker from starting.
func Open(o Options) (*Lake, error) {
	url, err := config.ParseTierURL(o.URL)
	if err != nil {
		return nil, fmt.Errorf("iceberg.url: %w", err)
	}
	l := &Lake{Files: table.Files{Bucket: url.Bucket, Prefix: url.Prefix}}
	if o.CatalogFile == "" || url.Scheme == "file" {
		store, _, err := connect.Open(o.URL, o.Timeout)
		if err != nil {
			return nil, fmt.Errorf("iceberg.url: %w", err)
		}
		if directory, ok := store.(*filestore.Store); ok {
			directory.Share() // query engines run as other users
		}
		l.Files.Store = store.(object.Creator)
	}
	if o.CatalogFile == "" {
		l.Catalog = table.NewFileCatalog(l.Files)
		return l, nil
	}
	b := newBuckets(url, o.TierURL, cmp.Or(o.Timeout, connect.DefaultTimeout))
	if url.Scheme != "file" {
		if l.Files.Store, err = b.open(url.Bucket, restcatalog.Storage{}); err != nil {
			return nil, fmt.Errorf("iceberg.url: %w", err)
		}
	}
	l.REST = restcatalog.New(restcatalog.Options{File: o.CatalogFile, Credentials: url.Credentials, Region: url.Region,
		Timeout: connect.DefaultTimeout, WantsKeys: url.Scheme != "file" && b.lacksKeys})
	own := l.Files
	l.Catalog, l.Files.Assigned = l.REST, func(m *table.Metadata) (table.Files, error) {
		return b.filesOf(own, m.Location, l.REST.Storage(m.UUID))
	}
	return l, nil
}
