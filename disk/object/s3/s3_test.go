package s3

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"odradek/disk/object"
	"odradek/disk/object/progress"
	"odradek/disk/object/storetest"
	"odradek/internal/base/aws/awskeys"
)

// isolate leaves only static test credentials in the environment.
func isolate(t *testing.T) {
	storetest.UseCredentials(t.Setenv)
	for _, name := range []string{tokenFileVariable, relativeURIVariable, fullURIVariable, "AWS_ROLE_ARN",
		"AWS_PROFILE", "AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"} {
		t.Setenv(name, "")
	}
}

// mock returns a store whose endpoint is a loopback server.
func mock(t *testing.T, o Options, handler http.HandlerFunc) *Store {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	o.Bucket, o.Region, o.Endpoint = "logs", "eu-west-1", server.URL
	if o.Timeout == 0 {
		o.Timeout = time.Minute
	}
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func errorBody(code, rest string) string {
	return "<Error><Code>" + code + "</Code>" + rest + "</Error>"
}

func TestErrorsNameTheCause(t *testing.T) {
	isolate(t)
	const token = "a-session-token"
	t.Setenv("AWS_SESSION_TOKEN", token)
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{404, errorBody("NoSuchKey", ""), "GET s3://logs/a/b: the object does not exist"},
		{404, errorBody("NoSuchBucket", ""), "the bucket logs does not exist"},
		{404, "404 page not found", "not an S3 response: check the endpoint"},
		{400, errorBody("AuthorizationHeaderMalformed", "<Region>us-west-2</Region>"), "set region=us-west-2"},
		{301, errorBody("PermanentRedirect", ""), "rejected the region eu-west-1"},
		{403, errorBody("InvalidAccessKeyId", ""), "rejected the credentials (InvalidAccessKeyId): check AWS_ACCESS"},
		{403, errorBody("AccessDenied", "<Message>No</Message>"), "allow s3:GetObject"},
		{403, errorBody("RequestTimeTooSkewed", ""), "synchronize this host's clock"},
		{503, errorBody("SlowDown", "<Message>Slow\n down</Message>"), "status 503 (SlowDown): Slow down"},
		{502, "the request had the token " + token, "the token [hidden]"},
	} {
		var requests atomic.Int32
		s := mock(t, Options{}, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		})
		_, err := s.Get(t.Context(), "a/b", 0, -1, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), token) {
			t.Errorf("%s: got %v, want %q", c.body, err, c.want)
		}
		if errors.Is(err, object.ErrNotFound) != strings.Contains(c.body, "NoSuchKey") || requests.Load() != 1 {
			t.Errorf("%s: got %v after %d requests", c.body, err, requests.Load())
		}
	}
}

func TestConnectionErrors(t *testing.T) {
	isolate(t)
	plain, secure := httptest.NewServer(http.NotFoundHandler()), httptest.NewTLSServer(http.NotFoundHandler())
	defer plain.Close()
	defer secure.Close()
	proxy, err := storetest.StartProxy(plain.URL)
	if err != nil || proxy.Set(storetest.Stopped) != nil {
		t.Fatal("the proxy failed:", err)
	}
	for endpoint, want := range map[string]string{
		proxy.Endpoint: "check that the service is running",
		secure.URL:     "add the certificate authority",
		strings.Replace(plain.URL, "http", "https", 1): "does not use TLS",
	} {
		s, err := New(Options{Bucket: "logs", Region: "r", Endpoint: endpoint, Timeout: time.Minute})
		if err == nil {
			err = s.Delete(t.Context(), "key")
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", endpoint, err, want)
		}
	}
}

func TestEveryRequestTimesOut(t *testing.T) {
	isolate(t)
	s := mock(t, Options{Timeout: 30 * time.Millisecond}, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if strings.HasSuffix(r.URL.Path, "/partial") {
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			w.Header().Set("Content-Length", "10")
			w.(http.Flusher).Flush()
		}
		<-r.Context().Done()
	})
	ctx := t.Context()
	_, get := s.Get(ctx, "key", 0, -1, nil)
	_, partial := s.Get(ctx, "partial", 0, -1, nil)
	_, _, list := s.List(ctx, "", "", false)
	for i, err := range []error{get, partial, list, s.Put(ctx, "key", strings.NewReader("x"), 1),
		s.Delete(ctx, "key"), s.Copy(ctx, "key", "other")} {
		if !errors.Is(err, progress.ErrStalled) {
			t.Errorf("request %d returned %v", i, err)
		}
	}
}

// roundTripper responds to requests without a network.
type roundTripper func(*http.Request) *http.Response

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r), nil }

func TestUploadHeaders(t *testing.T) {
	isolate(t)
	for _, amazon := range []bool{false, true} {
		s := mock(t, Options{KMSKey: "my-key"}, nil)
		var seen []*http.Request
		s.transport = roundTripper(func(r *http.Request) *http.Response {
			seen = append(seen, r)
			body := strings.NewReader(errorBody("InternalError", ""))
			return &http.Response{StatusCode: 200, Body: io.NopCloser(body)}
		})
		want := map[string]string{"Content-Md5": "JfnnlDI7RTiF9RgfG2JNCw==", "X-Amz-Checksum-Crc32c": "",
			"X-Amz-Content-Sha256": "UNSIGNED-PAYLOAD"}
		if amazon {
			s.Endpoint, s.endpoint = "", &url.URL{Scheme: "https", Host: awskeys.Host("s3", s.Region)}
			want["Content-Md5"], want["X-Amz-Checksum-Crc32c"] = "", "4waSgw=="
		}
		if err := s.Put(t.Context(), "key", strings.NewReader("123456789"), 9); err != nil {
			t.Fatal(err)
		}
		for name, value := range want {
			if got := seen[0].Header.Get(name); got != value {
				t.Errorf("%s is %q, want %q", name, got, value)
			}
		}
		if host := seen[0].URL.Host; amazon && host != "logs.s3.eu-west-1.amazonaws.com" {
			t.Errorf("the host is %s", host)
		}
		if err := s.Copy(t.Context(), "key", "other"); err == nil {
			t.Error("a copy succeeded although the response body is an error")
		}
		for _, r := range seen {
			if r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") != "my-key" {
				t.Errorf("%s does not request SSE-KMS", r.URL.Path)
			}
		}
	}
}

func TestIgnoredRangeIsAnError(t *testing.T) {
	isolate(t)
	s := mock(t, Options{}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		fmt.Fprint(w, "the whole object")
	})
	if data, err := s.Get(t.Context(), "key", 4, 5, nil); err == nil {
		t.Fatalf("got %q", data)
	}
}
