package schema

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"odradek/internal/base/idle"
)

const (
	contentType      = "application/vnd.schemaregistry.v1+json"
	maxResponseBytes = 256 << 20
)

// ClientConfig configures a [Client].
type ClientConfig struct {
	// URL is the registry's address, or several addresses separated by commas. A user name and password in the URL
	// are sent with HTTP Basic authentication, instead of calling Authorize.
	URL string
	// HTTPClient sends the requests. The default is http.DefaultClient. Redirects are not followed.
	HTTPClient *http.Client
	// Authorize adds credentials to each request, if it is set.
	Authorize func(*http.Request) error
	// Timeout bounds each call, including its retries. The default is 30 seconds.
	Timeout time.Duration
}

// Client calls a registry's REST API. It waits and retries while the registry is starting or limits the request rate,
// and tries the next URL if it cannot connect. It is safe for concurrent use.
type Client struct {
	config    ClientConfig
	http      http.Client
	urls      []*url.URL
	preferred atomic.Int32 // the URL that responded last
}

// Error is an error response from a registry.
type Error struct {
	Status int `json:"-"` // the HTTP status
	// Code is the registry's error code, such as 40401. It is 0 if the response did not come from a registry.
	Code    int    `json:"error_code"`
	Message string `json:"message"`

	retryAfter time.Duration
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s (error %d)", e.Message, cmp.Or(e.Code, e.Status))
}

// NewClient checks the configuration. It does not contact the registry.
func NewClient(config ClientConfig) (*Client, error) {
	c := &Client{config: config, http: *cmp.Or(config.HTTPClient, http.DefaultClient)}
	// A redirect would turn a write into a GET, and could send credentials to another port.
	c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	for address := range strings.SplitSeq(config.URL, ",") {
		u, err := url.Parse(strings.TrimRight(strings.TrimSpace(address), "/"))
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery+u.Fragment != "" {
			return nil, fmt.Errorf("invalid schema registry URL %q; use the form http://HOST:PORT or https://HOST:PORT",
				config.URL[strings.LastIndexByte(config.URL, '@')+1:]) // without the password
		}
		c.urls = append(c.urls, u)
	}
	return c, nil
}

// Do sends a request for which the client has no dedicated method. The path must already be escaped, and may include a
// query. Do sends body as JSON unless it is nil, and decodes the response into result unless that is nil.
func (c *Client) Do(ctx context.Context, method, path string, body, result any) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := cmp.Or(c.config.Timeout, 30*time.Second)
	timer := time.AfterFunc(timeout, func() { cancel(context.DeadlineExceeded) })
	defer timer.Stop()
	var content bytes.Buffer
	if body != nil {
		encoder := json.NewEncoder(&content)
		encoder.SetEscapeHTML(false)
		if err := encoder.Encode(body); err != nil {
			return err
		}
	}
	for delay := 50 * time.Millisecond; ; delay = min(2*delay, time.Second) {
		err := c.tryEach(ctx, method, path, content.Bytes(), result, func() { timer.Reset(timeout) })
		failure, ok := errors.AsType[*Error](err)
		if !ok || failure.Status != http.StatusTooManyRequests && failure.Status != http.StatusServiceUnavailable {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(max(delay, failure.retryAfter)):
		}
	}
}

func (c *Client) tryEach(
	ctx context.Context, method, path string, content []byte, result any, progress func(),
) (err error) {
	first := int(c.preferred.Load())
	for offset := range c.urls {
		i := (first + offset) % len(c.urls)
		var next bool
		if next, err = c.send(ctx, c.urls[i], method, path, content, result, progress); !next {
			return err
		}
		if c.preferred.Store(int32((i + 1) % len(c.urls))); ctx.Err() != nil {
			break
		}
	}
	return err
}

// send makes one attempt, and reports whether the request can be repeated at another URL.
func (c *Client) send(
	ctx context.Context, base *url.URL, method, path string, content []byte, result any, progress func(),
) (next bool, err error) {
	request, err := http.NewRequestWithContext(ctx, method, base.String()+path, bytes.NewReader(content))
	if err != nil {
		return false, fmt.Errorf("invalid schema registry request %s %q", method, path)
	}
	request.Header.Set("Accept", contentType+", application/json")
	if len(content) > 0 {
		request.Header.Set("Content-Type", contentType)
	}
	if c.config.Authorize != nil && base.User == nil {
		if err := c.config.Authorize(request); err != nil {
			return false, err
		}
	}
	response, err := c.http.Do(request)
	if err != nil {
		// Deleting the latest version twice would delete two versions.
		failed, ok := errors.AsType[*net.OpError](err)
		return method != http.MethodDelete || ok && failed.Op == "dial",
			fmt.Errorf("cannot reach the schema registry at %s: %w", base.Redacted(), errors.Unwrap(err))
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return response.StatusCode == http.StatusServiceUnavailable, responseError(base, response)
	}
	data, err := io.ReadAll(io.LimitReader(idle.Reader{Reader: response.Body, Restart: progress}, maxResponseBytes))
	if err == nil && result != nil {
		err = json.Unmarshal(data, result)
	}
	if err != nil {
		return false, fmt.Errorf("cannot read the response of %s; check that it is a schema registry: %w",
			base.Redacted(), err)
	}
	return false, nil
}

func responseError(base *url.URL, response *http.Response) *Error {
	seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
	failure := &Error{Status: response.StatusCode, retryAfter: time.Duration(min(seconds, 60)) * time.Second}
	if json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(failure) != nil || failure.Message == "" {
		failure.Message = fmt.Sprintf("%s responded with %q; check the schema registry URL and your credentials",
			base.Redacted(), http.StatusText(response.StatusCode))
	}
	return failure
}
