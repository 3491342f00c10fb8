package azure

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// tokenService hangs until it receives the status of its response.
type tokenService struct {
	t        *testing.T
	statuses chan int
	requests atomic.Int64
}

func (s *tokenService) RoundTrip(r *http.Request) (*http.Response, error) {
	s.requests.Add(1)
	assertion := r.PostFormValue("client_assertion")
	if r.URL.Path != "/tenant/oauth2/v2.0/token" || r.PostFormValue("client_id") != "client" ||
		r.PostFormValue("scope") != "https://storage.azure.com/.default" {
		s.t.Errorf("unexpected request %s %v", r.URL, r.PostForm)
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Location", "/elsewhere")
	if w.WriteHeader(<-s.statuses); w.Code == http.StatusOK {
		fmt.Fprintf(w, `{"access_token":"for-%s","expires_in":3600}`, assertion)
	} else {
		fmt.Fprintf(w, `{"error":"invalid_client","error_codes":[70021],"error_description":%q}`, assertion)
	}
	return w.Result(), nil
}

func TestWorkloadIdentity(t *testing.T) { synctest.Test(t, testWorkloadIdentity) }

func testWorkloadIdentity(t *testing.T) {
	statuses := make(chan int, 1)
	service := &tokenService{t: t, statuses: statuses}
	path := filepath.Join(t.TempDir(), "token")
	setAssertion := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	setAssertion("SECRET1")
	t.Setenv("AZURE_AUTHORITY_HOST", "http://localhost")
	t.Setenv("AZURE_FEDERATED_TOKEN_FILE", path)
	t.Setenv("AZURE_CLIENT_ID", "client")
	t.Setenv("AZURE_TENANT_ID", "")
	_, err := newIdentity(service, time.Minute)
	wantError(t, err, "requires AZURE_TENANT_ID")
	t.Setenv("AZURE_TENANT_ID", "tenant")
	id, err := newIdentity(service, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(when, token string, requests int64) {
		t.Helper()
		c, err := id.get(t.Context())
		if synctest.Wait(); err != nil || c.bearer != token || service.requests.Load() != requests {
			t.Fatalf("%s: got %q, %v after %d requests", when, c.bearer, err, service.requests.Load())
		}
	}
	fail := func(status int, want string) {
		t.Helper()
		statuses <- status
		_, err = id.get(t.Context())
		wantError(t, err, want)
	}
	respond := func(status int) {
		statuses <- status
		synctest.Wait()
	}

	fail(http.StatusUnauthorized, "(invalid_client, AADSTS70021): check AZURE_TENANT_ID")
	fail(http.StatusTemporaryRedirect, "returned status 307")
	statuses <- http.StatusOK
	expect("at the start", "for-SECRET1", 3)

	id.rejected()
	expect("during the pause", "for-SECRET1", 3)
	time.Sleep(time.Minute)
	expect("after a rejection by the store", "for-SECRET1", 4)
	respond(http.StatusServiceUnavailable)
	time.Sleep(58 * time.Minute)
	expect("while the token service hangs", "for-SECRET1", 5)
	respond(http.StatusServiceUnavailable)
	expect("after a failed renewal", "for-SECRET1", 5)

	time.Sleep(time.Minute)
	fail(http.StatusServiceUnavailable, "returned status 503")
	statuses <- http.StatusOK
	expect("after the outage", "for-SECRET1", 7)

	setAssertion("SECRET2")
	time.Sleep(30 * time.Minute)
	expect("at half of the lifetime", "for-SECRET1", 8)
	respond(http.StatusOK)
	expect("after the renewal", "for-SECRET2", 8)
}
