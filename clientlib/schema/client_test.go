package schema

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func clientFor(t *testing.T, handlers ...http.HandlerFunc) *Client {
	var urls []string
	for _, handler := range handlers {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		urls = append(urls, strings.Replace(server.URL, "//", "//ann:secret@", 1))
	}
	client, err := NewClient(ClientConfig{URL: strings.Join(urls, ", "), Timeout: 5 * time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func dropConnection(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func TestFailoverAndRetry(t *testing.T) {
	var requests atomic.Int32
	client := clientFor(t, dropConnection, func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader([]int{503, 429, 200}[requests.Add(1)-1])
		_, password, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"schema":%q}`, password+r.URL.EscapedPath())
	})
	found, err := client.Version(t.Context(), "a/b", Latest)
	if err != nil || found.Text != "secret/subjects/a%2Fb/versions/latest" || found.Type != Avro {
		t.Errorf("got %+v, %v", found, err)
	}
}

func TestClientErrors(t *testing.T) {
	for want, handler := range map[string]http.HandlerFunc{
		"cannot reach the schema registry": dropConnection,
		`responded with "Found"`:           http.RedirectHandler("/elsewhere", http.StatusFound).ServeHTTP,
		"check that it is a schema":        func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") },
		"gone (error 40401)": func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `{"error_code":40401,"message":"gone"}`, http.StatusNotFound)
		},
	} {
		client := clientFor(t, handler, func(http.ResponseWriter, *http.Request) { t.Error("a delete was repeated") })
		got := fmt.Sprint(client.Do(t.Context(), http.MethodDelete, "/subjects/s", nil, new(any)))
		if !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestListsAreComplete(t *testing.T) {
	all := make([]int, 250)
	for i := range all {
		all[i] = i + 1
	}
	for _, paged := range []bool{false, true} {
		versions, err := clientFor(t, func(w http.ResponseWriter, r *http.Request) {
			page := all
			if offset, _ := strconv.Atoi(r.FormValue("offset")); paged {
				page = all[offset:min(offset+100, len(all))]
			}
			_ = json.NewEncoder(w).Encode(page)
		}).Versions(t.Context(), "s", false)
		if len(versions) != len(all) {
			t.Errorf("paged %t: %d versions, %v", paged, len(versions), err)
		}
	}
}

func TestCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c cache
		wantLoads := func(ctx context.Context, id, callers int, result error, want int32) {
			t.Helper()
			var loads atomic.Int32
			var group sync.WaitGroup
			for range callers {
				group.Go(func() {
					_, _ = c.get(ctx, schemaKey{id: id}, func() (Parsed, int, error) {
						loads.Add(1)
						time.Sleep(time.Millisecond)
						return nil, 1 << 20, result
					})
				})
			}
			if group.Wait(); loads.Load() != want {
				t.Errorf("%d loads, want %d", loads.Load(), want)
			}
		}
		canceled, cancel := context.WithCancel(t.Context())
		cancel()
		wantLoads(canceled, 1, 1, canceled.Err(), 1)
		wantLoads(t.Context(), 1, 10, errors.New("not found"), 1)
		wantLoads(t.Context(), 1, 10, nil, 0)
		time.Sleep(2 * failureTTL)
		for id := range 100 {
			wantLoads(t.Context(), id, 2, nil, 1)
			wantLoads(t.Context(), id, 2, nil, 0)
		}
		if len(c.entries) > 16 {
			t.Errorf("the cache holds %d MiB", len(c.entries))
		}
	})
}
