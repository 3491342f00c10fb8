package iceberg

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"odradek/disk/object/storetest"
	"odradek/internal/testkit/need"
)

// lake is a place for tables.
type lake struct {
	settings   []string // for brokers
	location   string
	catalog    string            // the URL of a REST catalog, if there is one
	properties map[string]string // for readers
}

func (l *lake) request(action, table string) request {
	return request{Action: action, Location: l.location + "/odradek/" + table, Catalog: l.catalog,
		Table: "odradek." + table, Properties: l.properties}
}

func fileLake(t *testing.T) *lake {
	location := "file://" + t.TempDir()
	return &lake{settings: []string{"iceberg.url=" + location}, location: location, properties: map[string]string{}}
}

// store is the S3 server of all tests.
var store struct {
	sync.Mutex
	server *storetest.SeaweedFS
}

func s3Lake(t *testing.T) *lake {
	if _, err := storetest.FindSeaweedFS(); err != nil {
		need.Missing(t, err.Error())
	}
	store.Lock()
	defer store.Unlock()
	if store.server == nil {
		server, err := storetest.StartSeaweedFS(filepath.Join(scratch, "s3"))
		check(t, err)
		store.server = server
		check(t, server.Ready(t.Context()))
	}
	prefix := filepath.Base(filepath.Dir(t.TempDir()))
	return &lake{settings: []string{"iceberg.url=" + storetest.URL(store.server.Endpoint, prefix)},
		location: "s3://" + storetest.Bucket + "/" + prefix,
		properties: map[string]string{"io-impl": "org.apache.iceberg.aws.s3.S3FileIO",
			"s3.endpoint": store.server.Endpoint, "s3.path-style-access": "true", "s3.resolve-region": "false",
			"s3.access-key-id": storetest.AccessKey, "s3.secret-access-key": storetest.SecretKey,
			"s3.region": storetest.Region, "client.region": storetest.Region,
			"s3.connect-timeout": "120", "s3.request-timeout": "120"}}
}

// withRESTCatalog starts Iceberg's RESTCatalogServlet over a JdbcCatalog.
func (l *lake) withRESTCatalog(t *testing.T) *lake {
	dir, err := os.MkdirTemp(scratch, "catalog")
	check(t, err)
	resp, err := java.call(t, request{Action: "serve", Location: l.location, Database: filepath.Join(dir, "catalog.db"),
		Properties: l.properties})
	check(t, err)
	file := filepath.Join(dir, "catalog.properties")
	check(t, os.WriteFile(file, []byte("uri="+resp.Catalog+"\n"), 0o600))
	l.catalog, l.settings = resp.Catalog, append(l.settings, "iceberg.catalog.file="+file)
	return l
}
