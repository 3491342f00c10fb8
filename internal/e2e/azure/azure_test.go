package azure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"odradek/disk/object"
	"odradek/disk/object/connect"
	"odradek/disk/object/storetest"
	"odradek/internal/testkit/need"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, url string) object.Store {
	t.Helper()
	store, _, err := connect.Open(url, time.Minute)
	must(t, err)
	return store
}

func TestAzurite(t *testing.T) {
	server, err := storetest.StartAzurite(t.TempDir())
	if errors.Is(err, storetest.ErrNoAzurite) {
		need.Missing(t, err.Error())
	}
	must(t, err)
	defer server.Stop()
	must(t, server.Ready(t.Context()))
	t.Setenv("AZURE_STORAGE_KEY", storetest.AzureKey)
	t.Setenv("AZURE_STORAGE_SAS_TOKEN", "")
	direct, sas := storetest.AzureURL(server.Endpoint, ""), storetest.AzureSAS("rwdl", time.Now().Add(time.Hour))

	t.Run("shared key", func(t *testing.T) {
		must(t, storetest.Check(t.Context(), open(t, direct), "a b+%ü/"))
	})
	t.Run("SAS token with faults", func(t *testing.T) {
		t.Setenv("AZURE_STORAGE_KEY", "")
		t.Setenv("AZURE_STORAGE_SAS_TOKEN", sas)
		proxy, err := storetest.StartProxy(server.Endpoint)
		must(t, err)
		defer proxy.Set(storetest.Stopped)
		must(t, proxy.Set(storetest.Failing))
		store := &retrying{Store: open(t, storetest.AzureURL(proxy.Endpoint, ""))}
		must(t, storetest.Check(t.Context(), store, "faults/"))
		if store.faults.Load() == 0 {
			t.Error("no request has failed")
		}
	})
	t.Run("workload identity", func(t *testing.T) {
		endpoint := startIdentityMock(t, server.Endpoint, sas)
		must(t, storetest.Check(t.Context(), open(t, storetest.AzureURL(endpoint, "")+"&credentials=workload-identity"),
			"identity/"))
	})
	t.Run("wrong and rotated credentials", func(t *testing.T) { testRotation(t, direct, sas) })
}

func testRotation(t *testing.T, url, sas string) {
	path := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(path, []byte(storetest.AzureKey), 0o600))
	url += "&credentials=file:" + path
	store, later := open(t, url), time.Now().Add(time.Hour)
	put := func(s object.Store) error { return s.Put(t.Context(), "rotation", strings.NewReader("x"), 1) }
	for _, c := range []struct {
		store        object.Store
		secret, want string
	}{
		{store, "d3Jvbmc=", "check the account key in " + path},
		{store, strings.Replace(sas, "sig=", "sig=A", 1), "check the SAS token in " + path},
		{store, storetest.AzureSAS("rl", later), "access denied"},
		{store, storetest.AzureSAS("rwdl", time.Now().Add(-time.Hour)), "expired at"},
		{open(t, strings.Replace(url, storetest.Bucket, "absent", 1)), sas, "the container absent does not exist"},
		{open(t, strings.ReplaceAll(url, storetest.AzureAccount, "absent")), sas, "check the account"},
	} {
		must(t, os.WriteFile(path, []byte(c.secret), 0o600))
		if err := put(c.store); err == nil || !strings.Contains(err.Error(), c.want) ||
			strings.Contains(err.Error(), c.secret[len(c.secret)-8:]) || strings.Contains(err.Error(), "sig=") {
			t.Errorf("got %v, want %q and no secret", err, c.want)
		}
	}
	if _, err := store.Get(t.Context(), "rotation", 0, -1, nil); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("after the rejected uploads, Get returned %v", err)
	}
	must(t, put(store))
}

// startIdentityMock starts a token service, and a gateway to Azurite that admits only requests with its token. The
// service issues one token and then fails. It returns the gateway's URL.
func startIdentityMock(t *testing.T, azurite, sas string) string {
	target, err := url.Parse(azurite)
	must(t, err)
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Del("Authorization")
		r.Out.URL.RawQuery += "&" + sas
	}, ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }}
	var issued atomic.Bool
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") == "Bearer access":
			forward.ServeHTTP(w, r)
		case r.PostFormValue("client_assertion") == "assertion" && !issued.Swap(true):
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"access_token":"access","expires_in":3600}`)
		default:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(mock.Close)
	path := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(path, []byte("assertion\n"), 0o600))
	t.Setenv("AZURE_AUTHORITY_HOST", mock.URL)
	t.Setenv("AZURE_TENANT_ID", "tenant")
	t.Setenv("AZURE_CLIENT_ID", "client")
	t.Setenv("AZURE_FEDERATED_TOKEN_FILE", path)
	return mock.URL
}

// retrying repeats the calls that fail because of the proxy, as the broker does. It returns all other errors.
type retrying struct {
	object.Store
	faults atomic.Int64
}

func (r *retrying) retry(call func() error) (err error) {
	for range 100 {
		err = call()
		if err == nil || !errors.Is(err, io.EOF) && !strings.Contains(err.Error(), "status 503") &&
			!strings.Contains(err.Error(), "127.0.0.1") && !strings.Contains(err.Error(), "server closed") {
			break
		}
		r.faults.Add(1)
	}
	return err
}

func (r *retrying) Put(ctx context.Context, key string, body io.ReaderAt, size int64) error {
	return r.retry(func() error { return r.Store.Put(ctx, key, body, size) })
}

func (r *retrying) Get(ctx context.Context, key string, offset, length int64, dst []byte) (data []byte, err error) {
	err = r.retry(func() (err error) {
		data, err = r.Store.Get(ctx, key, offset, length, dst)
		return err
	})
	return data, err
}

func (r *retrying) List(ctx context.Context, prefix, after string, dirs bool) (page []object.Info, more bool,
	err error) {
	err = r.retry(func() (err error) {
		page, more, err = r.Store.List(ctx, prefix, after, dirs)
		return err
	})
	return page, more, err
}

func (r *retrying) Delete(ctx context.Context, key string) error {
	return r.retry(func() error { return r.Store.Delete(ctx, key) })
}

func (r *retrying) Copy(ctx context.Context, from, to string) error {
	return r.retry(func() error { return r.Store.Copy(ctx, from, to) })
}
