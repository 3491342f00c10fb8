package azure

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/disk/object"
)

const testSAS = "sv=2021-12-02&sig=SECRET%2B"

// mock returns a store with a SAS token, whose requests go to serve.
func mock(t *testing.T, serve http.HandlerFunc) *Store {
	return mockWith(t, "", testSAS, serve)
}

// mockWithKey is like mock, with an account key.
func mockWithKey(t *testing.T, serve http.HandlerFunc) *Store {
	return mockWith(t, base64.StdEncoding.EncodeToString(make([]byte, 64)), "", serve)
}

func mockWith(t *testing.T, key, sas string, serve http.HandlerFunc) *Store {
	server := httptest.NewServer(serve)
	t.Cleanup(server.Close)
	t.Setenv(keyVariable, key)
	t.Setenv(sasVariable, sas)
	s, err := New(Options{Account: "acme", Container: "logs", Endpoint: server.URL, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
		t.Errorf("got %v, want an error with %q and without a secret", err, want)
	}
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		status     int
		code, want string
	}{
		{404, "BlobNotFound", object.ErrNotFound.Error()},
		{404, "ContainerNotFound", "the container logs does not exist"},
		{404, "", "check the account and the endpoint"},
		{307, "", "check the account and the endpoint"},
		{200, "", "not from Azure"},
		{403, "AuthenticationFailed", "check the SAS token in AZURE_STORAGE_SAS_TOKEN"},
		{403, "AuthorizationPermissionMismatch", "access denied"},
		{403, testSAS, "status 403"},
		{503, "ServerBusy", "status 503 (ServerBusy)"},
	} {
		s := mock(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("X-Ms-Error-Code", c.code)
			w.WriteHeader(c.status)
			fmt.Fprintf(w, "<Error><Message>%s</Message></Error>", r.URL.Query().Get("sig"))
		})
		_, err := s.Get(t.Context(), "key", 0, -1, nil)
		if wantError(t, err, c.want); errors.Is(err, object.ErrNotFound) != (c.code == blobNotFound) {
			t.Errorf("%+v: only a missing blob may be ErrNotFound: %v", c, err)
		}
		if _, _, err = s.List(t.Context(), "", "", false); err == nil || errors.Is(err, object.ErrNotFound) {
			t.Errorf("%+v: List returned %v", c, err)
		}
		wantError(t, s.Put(t.Context(), "key", strings.NewReader("x"), 1), "PUT azure://acme/logs/key: ")
	}
	echo := mock(t, func(w http.ResponseWriter, r *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			fmt.Fprintf(conn, "%s %s\r\n\r\n", r.Method, r.RequestURI)
			conn.Close()
		}
	})
	wantError(t, echo.Delete(t.Context(), "key"), "malformed HTTP response")
}

func TestMalformedCredentials(t *testing.T) {
	options := Options{Account: "acme", Container: "logs", Endpoint: "http://127.0.0.1:1"}
	for _, c := range [][3]string{
		{"", "", "no Azure credentials"},
		{"SECRET==", testSAS, "remove one"},
		{"AccountName=acme;AccountKey=SECRET", "", "not a connection string"},
		{"", "SECRET", "valid SAS token"},
		{"", "https://127.0.0.1/logs?sp=r&" + testSAS, "after the question mark"},
	} {
		t.Setenv(keyVariable, c[0])
		t.Setenv(sasVariable, c[1])
		_, err := New(options)
		wantError(t, err, c[2])
	}
	path := filepath.Join(t.TempDir(), "secret")
	options.Credentials = "file:" + path
	_, err := New(options)
	wantError(t, err, "cannot read the credentials file")
	if err := os.WriteFile(path, []byte("\ufeff?sv=1&sig=a+b%2F\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err := secretFile(path).get(t.Context()); err != nil || c.sas.Get("sig") != "a+b/" {
		t.Errorf("got %v, %v", c.sas, err)
	}
}

// TestListing checks that a long listing takes two requests per page, passes empty pages, and finds an object that is
// created between two pages. Like Azure's markers, those of the mock name the first blob of a page.
func TestListing(t *testing.T) {
	var mu sync.Mutex
	keys, requests := strings.Fields("10 20 30 40 50 60 70 80 90"), 0
	s := mock(t, func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		requests++
		marker, blobs, next := r.URL.Query().Get("marker"), "", "0"
		if marker != "" {
			i, _ := slices.BinarySearch(keys, marker)
			for _, key := range keys[i:min(i+2, len(keys))] {
				blobs += "<Blob><Name>" + key + "</Name></Blob>"
			}
			next = append(keys[:len(keys):len(keys)], "", "")[i+2]
		}
		fmt.Fprintf(w, "<EnumerationResults><Blobs>%s</Blobs><NextMarker>%s</NextMarker></EnumerationResults>", blobs,
			next)
	})
	var got []string
	err := object.NewBucket(s, nil).Each(t.Context(), "", false, func(o object.Info) (bool, error) {
		mu.Lock()
		defer mu.Unlock()
		if got = append(got, o.Key); o.Key == "40" {
			keys = slices.Insert(keys, 4, "45")
		}
		return true, nil
	})
	if err != nil || !slices.Equal(got, keys) || requests != 10 {
		t.Errorf("listed %v in %d requests, %v", got, requests, err)
	}
}

func TestCopyReportsFailedCheckOfSource(t *testing.T) {
	s := mockWithKey(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("X-Ms-Error-Code", "CannotVerifyCopySource")
		w.WriteHeader(http.StatusInternalServerError)
	})
	wantError(t, s.Copy(t.Context(), "from", "to"), "status 503")
}

func TestBackgroundCopy(t *testing.T) {
	for outcome, want := range map[string]string{"success": "PUT HEAD", "failed": "PUT HEAD"} {
		requests := make(chan string, 8)
		s := mockWithKey(t, func(w http.ResponseWriter, r *http.Request) {
			requests <- r.Method + r.URL.Query().Get("comp")
			w.Header().Set("X-Ms-Copy-Status", outcome)
			w.Header().Set("X-Ms-Copy-Progress", strconv.Itoa(len(requests)))
			if r.Header.Get("X-Ms-Copy-Source") != "" {
				w.Header().Set("X-Ms-Copy-Status", "pending")
				w.WriteHeader(http.StatusAccepted)
			}
		})
		err := s.Copy(t.Context(), "from", "to")
		var got []string
		for len(requests) > 0 {
			got = append(got, <-requests)
		}
		if (err == nil) != (outcome == "success") || strings.Join(got, " ") != want {
			t.Errorf("%s: the requests were %v, and Copy returned %v", outcome, got, err)
		}
	}
}

// Azure stores the header X-Ms-Copy-Source in the new blob, where every reader of the container can see it.
func TestCopyDoesNotStoreTheSASToken(t *testing.T) {
	const content, checksum = "records", "MD5 of the source"
	for _, sent := range []string{content, content[:3]} { // the second download breaks off
		stored := make(chan string, 1)
		s := mock(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(fmt.Sprint(r.Header), "SECRET") {
				t.Errorf("the headers of %s contain the token", r.Method)
			}
			if r.Method == http.MethodGet {
				w.Header().Set("X-Ms-Blob-Type", "BlockBlob")
				w.Header().Set("Content-Length", strconv.Itoa(len(content)))
				w.Header().Set("Content-MD5", checksum)
				fmt.Fprint(w, sent)
			} else if body, err := io.ReadAll(r.Body); err == nil {
				stored <- r.URL.Path + " " + string(body) + " " + r.Header.Get("Content-MD5")
				w.WriteHeader(http.StatusCreated)
			}
		})
		err := s.Copy(t.Context(), "from", "to")
		if complete := sent == content; (err == nil) != complete || (len(stored) == 1) != complete {
			t.Fatalf("after a download of %q, Copy stored %d blobs and returned %v", sent, len(stored), err)
		}
		if err == nil {
			if got, want := <-stored, "/logs/to "+content+" "+checksum; got != want {
				t.Errorf("the upload was %q, want %q", got, want)
			}
		}
	}
}
