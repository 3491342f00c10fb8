package doctor

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/core/config"
	"odradek/disk/object"
	"odradek/disk/object/connect"
)

// objectStoreTimeout is shorter than the broker's default timeout, because the command is interactive.
const objectStoreTimeout = 10 * time.Second

// ObjectStore writes, reads, lists and deletes a test object at tier.url. It reports nothing for a URL that the
// startup validation rejects.
func ObjectStore(ctx context.Context, cfg *config.Node) []Finding {
	const check = "object store"
	if !cfg.Broker || cfg.Tier.URL == "" {
		return nil
	}
	timeout := min(objectStoreTimeout, time.Duration(cfg.Tier.TimeoutMs)*time.Millisecond)
	store, prefix, err := connect.Open(cfg.Tier.URL, timeout)
	if err != nil {
		return nil
	}
	start := time.Now()
	if err := probeObjectStore(ctx, store, prefix+"doctor-"+rand.Text()); err != nil {
		return []Finding{{Check: check, Found: err.Error(),
			Do: "odradek config show --given --origin    # shows where tier.url is set"}}
	}
	return []Finding{passed(check, fmt.Sprintf("wrote, read, listed and deleted a test object in %d ms",
		time.Since(start).Milliseconds()))}
}

func probeObjectStore(ctx context.Context, store object.Store, key string) (err error) {
	const content = "This object was written by odradek doctor. You can delete it.\n"
	if err := store.Put(ctx, key, strings.NewReader(content), int64(len(content))); err != nil {
		return err
	}
	defer func() {
		if deletion := store.Delete(ctx, key); err == nil {
			err = deletion
		}
	}()
	const offset = 5 // the broker depends on ranged reads
	data, err := store.Get(ctx, key, offset, -1, nil)
	if err != nil {
		return err
	}
	if string(data) != content[offset:] {
		return errors.New("the test object changed between writing and reading: check the endpoint and any proxy")
	}
	_, _, err = store.List(ctx, key, "", false)
	return err
}
