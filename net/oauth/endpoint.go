// Package oauth communicates with OAuth identity providers. It verifies their tokens for a listener (start reading at
// Keys), and obtains tokens for a client (Source and CodeFlow). Errors and log messages never contain a token or a
// secret.
//
// See design record 26.
package oauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"time"

	"odradek/core/security"
	"odradek/internal/base/input/textfile"
	"odradek/net/secure"
)

// maxResponseBytes limits the size of a provider's response, or of a file used in its place.
const maxResponseBytes = 1 << 20

// Client returns an HTTP client for requests to a provider. See checkRedirect for the redirects that it follows.
func Client(e *security.Endpoint) (*http.Client, error) {
	certificates, err := secure.Read(&e.TLS)
	if err != nil {
		return nil, err
	}
	return &http.Client{Timeout: milliseconds(cmp.Or(e.TimeoutMs, 10_000)),
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: certificates.Client(""),
			DisableKeepAlives: true},
		CheckRedirect: checkRedirect}, nil
}

const redirectsMax = 10

// checkRedirect lets a request for a public document follow redirects, unless one leaves HTTPS. A
// token request follows none, because it carries a secret.
func checkRedirect(next *http.Request, via []*http.Request) error {
	switch {
	case via[0].Method != http.MethodGet:
		return http.ErrUseLastResponse
	case len(via) > redirectsMax:
		return fmt.Errorf("the server redirected more than %d times", redirectsMax)
	case via[len(via)-1].URL.Scheme == "https" && next.URL.Scheme != "https":
		return errors.New("the server redirected from HTTPS to an unencrypted URL")
	}
	next.Header.Del("Referer") // The URL may contain a secret.
	return nil
}

func milliseconds(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// backoff returns the delay after the given number of consecutive failures.
func backoff(e *security.Endpoint, failures int) time.Duration {
	return milliseconds(min(max(e.BackoffMs, 10)<<min(failures-1, 20), max(cmp.Or(e.BackoffMaxMs, 10_000), 10)))
}

// parse parses the URL in the configuration property key.
func parse(key, address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "file" && u.Host == "" {
		return nil, fmt.Errorf("%s is not a valid URL: expected https://HOST/PATH or file:/PATH", key)
	}
	return u, nil
}

// readFile reads the text file that a file: URL names.
func readFile(u *url.URL) (string, error) {
	return textfile.Read(textfile.PathOfURL(u, runtime.GOOS), maxResponseBytes)
}

// get downloads a document from a provider.
func get(ctx context.Context, client *http.Client, address string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, withoutURL(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, withoutURL(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server returned HTTP status %d", resp.StatusCode)
	}
	return readAll(resp.Body)
}

func readAll(r io.Reader) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, maxResponseBytes+1))
	if len(content) > maxResponseBytes {
		return nil, fmt.Errorf("the content is larger than %d bytes", maxResponseBytes)
	}
	return content, err
}

// withoutURL strips the URL from an error. The caller adds a version with the password redacted.
func withoutURL(err error) error {
	if urlErr := (*url.Error)(nil); errors.As(err, &urlErr) {
		return urlErr.Err
	}
	return err
}
