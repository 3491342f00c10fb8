package azure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"odradek/disk/object"
	"odradek/disk/object/progress"
)

// Copy implements object.Store. With a SAS token, the data passes through this process. A copy within the service would
// need the token in the source URL, which Azure stores in the new blob for every reader of the container to see.
func (s *Store) Copy(ctx context.Context, from, to string) error {
	return s.do(ctx, "COPY", from, func(c *call) error {
		if c.credential.sas != nil {
			return c.relay(from, to)
		}
		return c.copyInService(from, to)
	})
}

// relay uploads a blob while it downloads it. The upload creates no blob unless the download is complete.
func (c *call) relay(from, to string) error {
	source, err := c.send(c.newRequest(http.MethodGet, from, nil), http.StatusOK)
	if err != nil {
		return err
	}
	defer source.Body.Close()
	if source.Header.Get("X-Ms-Blob-Type") == "" || source.ContentLength < 0 {
		return errNotAzure
	}
	r := c.newRequest(http.MethodPut, to, nil)
	r.Header.Set("X-Ms-Blob-Type", "BlockBlob")
	if sum := source.Header.Get("Content-MD5"); sum != "" {
		r.Header.Set("Content-MD5", sum)
	}
	if source.ContentLength > 0 {
		r.Body, r.ContentLength = io.NopCloser(watchedReader{source.Body, c.watch}), source.ContentLength
	}
	_, err = c.exchange(r, http.StatusCreated)
	return targetError(err, to)
}

// watchedReader reports the progress of a download.
type watchedReader struct {
	from  io.Reader
	watch *progress.Watch
}

func (r watchedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if n > 0 {
		r.watch.Touch()
	}
	return n, err
}

func (c *call) copyInService(from, to string) error {
	r := c.newRequest(http.MethodPut, to, nil)
	r.Header.Set("X-Ms-Copy-Source", c.url(from, nil).String())
	header, err := c.exchange(r, http.StatusAccepted)
	if hasCode(err, blobNotFound) || hasCode(err, "CannotVerifyCopySource") {
		// These codes have several causes, so only a read shows that the source is lost.
		_, readErr := c.store.Get(c.ctx, from, 0, 0, nil)
		if errors.Is(readErr, object.ErrNotFound) {
			return object.ErrNotFound
		}
		if readErr != nil {
			return readErr
		}
	}
	if err == nil {
		err = c.awaitCopy(to, header)
	}
	return targetError(err, to)
}

// targetError keeps an error about the target of a copy from being reported as the loss of its source.
func targetError(err error, to string) error {
	if hasCode(err, blobNotFound) {
		return fmt.Errorf("the service reported a missing blob during the copy to %s", to)
	}
	return err
}

// awaitCopy polls a copy that the service runs in the background. header is from the response that started it.
func (c *call) awaitCopy(key string, header http.Header) (err error) {
	const pollInterval = 200 * time.Millisecond
	for copied := ""; header.Get("X-Ms-Copy-Status") == "pending"; {
		if now := header.Get("X-Ms-Copy-Progress"); now != copied {
			copied = now
			c.watch.Touch()
		}
		select {
		case <-c.ctx.Done():
			return c.ctx.Err()
		case <-time.After(pollInterval):
		}
		if header, err = c.exchange(c.newRequest(http.MethodHead, key, nil), http.StatusOK); err != nil {
			return err
		}
	}
	if header.Get("X-Ms-Copy-Status") != "success" {
		return fmt.Errorf("the service started the copy to %s but did not complete it", key)
	}
	return nil
}
