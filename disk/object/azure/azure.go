// Package azure implements object.Store for Azure Blob Storage, with the service's REST API. See design record 133.
// Start reading at Store.
package azure

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"
)

// Options are the parts of tier.url, and the request timeout.
type Options struct {
	Account, Container string
	Endpoint           string // the URL of the account's blob service; empty: Azure's public cloud
	Credentials        string // env (also if empty), file:PATH or workload-identity
	Timeout            time.Duration
}

// Store is one container. Each object is a block blob.
type Store struct {
	Options
	endpoint    *url.URL
	transport   http.RoundTripper // unlike an http.Client, it follows no redirect and puts no URL into errors
	credentials credentialSource
	bookmarks   bookmarks

	hierarchical atomic.Bool // a listing has shown that the account has a hierarchical namespace
}

// New checks the options and the form of the credentials. It makes no request.
func New(o Options) (*Store, error) {
	endpoint, err := url.Parse(cmp.Or(o.Endpoint, "https://"+o.Account+".blob.core.windows.net"))
	if err != nil || endpoint.Hostname() == "" {
		return nil, errors.New("the parameter endpoint has an invalid host or port: use https://HOST[:PORT]")
	}
	s := &Store{Options: o, endpoint: endpoint, transport: &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: time.Minute}).DialContext,
		TLSHandshakeTimeout: time.Minute,
		MaxIdleConnsPerHost: 32,
		IdleConnTimeout:     30 * time.Second,
		DisableCompression:  true,
	}}
	if s.credentials, err = s.openCredentials(); err != nil {
		return nil, err
	}
	return s, nil
}

// Put implements object.Store. It reads body twice, because the checksum precedes the data.
func (s *Store) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	return s.do(ctx, "PUT", key, func(c *call) error {
		sum := md5.New()
		c.body = c.watch.LocalBody(body, size)
		if _, err := c.body.WriteTo(writerUntil{c.ctx, sum}); err != nil {
			return err
		}
		r := c.newRequest(http.MethodPut, key, nil)
		r.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum.Sum(nil)))
		r.Header.Set("X-Ms-Blob-Type", "BlockBlob")
		if size > 0 {
			c.body = c.watch.Body(body, size)
			r.Body, r.ContentLength = io.NopCloser(c.body), size
		}
		_, err := c.exchange(r, http.StatusCreated)
		return err
	})
}

// writerUntil is a writer that fails once its context has ended.
type writerUntil struct {
	ctx context.Context
	to  io.Writer
}

func (w writerUntil) Write(p []byte) (int, error) {
	if w.ctx.Err() != nil {
		return 0, w.ctx.Err()
	}
	return w.to.Write(p)
}

// Get implements object.Store.
func (s *Store) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	out := dst
	err := s.do(ctx, "GET", key, func(c *call) error {
		r := c.newRequest(http.MethodGet, key, nil)
		if length >= 0 {
			r.Header.Set("X-Ms-Range", fmt.Sprintf("bytes=%d-%d", offset, offset+max(length, 1)-1))
		} else if offset > 0 {
			r.Header.Set("X-Ms-Range", fmt.Sprintf("bytes=%d-", offset))
		}
		response, err := c.send(r, http.StatusOK, http.StatusPartialContent)
		if hasCode(err, "InvalidRange") || hasCode(err, "InvalidPageRange") {
			return nil // the object ends at or before offset
		}
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.Header.Get("X-Ms-Blob-Type") == "" {
			return errNotAzure
		}
		if offset > 0 && response.Header.Get("Content-Range") == "" && response.ContentLength != 0 {
			return errors.New("the response ignores the requested range: check the endpoint and any proxy")
		}
		out, err = c.watch.Append(dst, response.Body, response.ContentLength, length)
		return err
	})
	if err != nil {
		return dst, err
	}
	return out, nil
}

// Delete implements object.Store.
func (s *Store) Delete(ctx context.Context, key string) error {
	return s.do(ctx, "DELETE", key, func(c *call) error {
		r := c.newRequest(http.MethodDelete, key, nil)
		r.Header.Set("X-Ms-Delete-Snapshots", "include") // otherwise a snapshot prevents the deletion
		if _, err := c.exchange(r, http.StatusAccepted); err != nil && !hasCode(err, blobNotFound) {
			return err
		}
		c.removeDirectory(key)
		return nil
	})
}
