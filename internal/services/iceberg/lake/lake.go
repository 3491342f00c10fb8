// Package lake opens the object store and the catalog of a broker's Iceberg tables. Start reading at Open.
package lake

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"odradek/core/config"
	"odradek/disk/object"
	"odradek/disk/object/connect"
	"odradek/internal/services/iceberg/restcatalog"
	"odradek/internal/services/iceberg/table"
)

// Lake is a store with its catalog. It is safe for concurrent use.
type Lake struct {
	Files   table.Files
	Catalog table.Catalog
}

// Open takes the values of iceberg.url, iceberg.catalog.file and tier.request.timeout.ms. It reads that file, but makes
// no request.
func Open(url, catalogFile string, storeTimeout time.Duration) (*Lake, error) {
	store, prefix, err := connect.Open(url, storeTimeout)
	if err != nil {
		return nil, fmt.Errorf("iceberg.url: %w", err)
	}
	parsed, _ := config.ParseTierURL(url) // connect.Open has checked it
	files := table.Files{Store: store.(object.Creator), Bucket: parsed.Bucket, Prefix: prefix}
	if catalogFile == "" {
		return &Lake{files, table.NewFileCatalog(files)}, nil
	}
	catalog, err := restcatalog.Open(restcatalog.Options{File: catalogFile, Credentials: parsed.Credentials,
		Region: parsed.Region, Timeout: connect.DefaultTimeout})
	if err != nil {
		return nil, err
	}
	return &Lake{files, catalog}, nil
}

// Check writes, reads, lists and deletes a test object, and tests the catalog. It creates no table or namespace.
func (l *Lake) Check(ctx context.Context, namespace string) error {
	key := l.Files.Prefix + ".odradek-check-" + rand.Text()
	if err := l.Files.Write(ctx, l.Files.URI(key), []byte(key)); err != nil {
		return err
	}
	data, err := l.Files.Read(ctx, l.Files.URI(key))
	if err == nil && string(data) != key {
		err = fmt.Errorf("the store returned other content for %s than was written", l.Files.URI(key))
	}
	if err = errors.Join(err, l.Files.List(ctx, key, func(string) {}), l.Files.Store.Delete(ctx, key)); err != nil {
		return err
	}
	if catalog, ok := l.Catalog.(*table.FileCatalog); ok {
		return catalog.Probe(ctx)
	}
	_, err = l.Catalog.Load(ctx, table.Name{Namespace: namespace, Table: "odradek_check"}, nil)
	if errors.Is(err, table.ErrNoTable) {
		return nil
	}
	return err
}
