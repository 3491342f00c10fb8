package oauth

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"odradek/core/security"
	"odradek/net/wire"
)

// issueToken returns a token for alice, and a key set that verifies it.
func issueToken(t *testing.T, keyID string) (security.Secret, []byte) {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: jose.JSONWebKey{Key: private, KeyID: keyID}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, _ := jwt.Signed(signer).Claims(jwt.Claims{Subject: "alice", IssuedAt: jwt.NewNumericDate(time.Now()),
		Expiry: jwt.NewNumericDate(time.Now().Add(time.Hour))}).Serialize()
	set, _ := json.Marshal(map[string][]any{"keys": {map[string]string{"kty": "of tomorrow"},
		jose.JSONWebKey{Key: []byte("shared"), KeyID: keyID}, jose.JSONWebKey{Key: public, KeyID: keyID}}})
	return security.Secret(token), set
}

func startKeys(t *testing.T, address string) *Keys {
	t.Helper()
	k, err := NewKeys(&security.Issuer{KeysURL: address, UserClaim: "sub", RefreshMs: 3_600_000}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	go k.Run(t.Context())
	return k
}

// Concurrent tokens with unknown keys must share their key fetches.
func TestUnknownKeysCostFewFetches(t *testing.T) {
	t.Parallel()
	var fetches atomic.Int64
	_, set := issueToken(t, "known")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fetches.Add(1)
		_, _ = w.Write(set)
	}))
	defer server.Close()
	began, k := time.Now(), startKeys(t, server.URL)
	unknown, _ := issueToken(t, "unknown")
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() {
			if _, _, err := k.Verify(unknown); err == nil {
				t.Error("a token with an unknown key was accepted")
			}
		})
	}
	all.Wait()
	if n := fetches.Load(); n > 1+int64(time.Since(began)/minFetchInterval) {
		t.Errorf("%d fetches in %v", n, time.Since(began))
	}
}

// Keys and tokens can be read from files with a BOM or CRLF. A withdrawn key is no longer valid.
func TestFiles(t *testing.T) {
	t.Parallel()
	keys, token := filepath.Join(t.TempDir(), "keys"), filepath.Join(t.TempDir(), "token")
	first, set := issueToken(t, "first")
	if err := errors.Join(os.WriteFile(keys, append([]byte("\ufeff"), set...), 0o600),
		os.WriteFile(token, []byte(string(first)+"\r\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	creds, k := &security.Credentials{Provider: &security.Provider{URL: "file:" + token}}, startKeys(t, "file://"+keys)
	if err := errors.Join(Equip(creds), creds.Tokens.(*Source).await(t.Context())); err != nil {
		t.Fatal(err)
	}
	shown, _ := creds.Tokens.Token()
	if user, validMs, err := k.Verify(shown); user != "alice" || validMs < 3_000_000 || err != nil {
		t.Fatalf("%q for %d ms: %v", user, validMs, err)
	}
	second, set := issueToken(t, "second")
	if err := os.WriteFile(keys, set, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := k.Verify(second); err != nil {
		t.Errorf("the next key: %v", err)
	}
	if _, _, err := k.Verify(first); err == nil {
		t.Error("a token signed by the withdrawn key was accepted")
	}
}

// A rejection by the provider is a permanent error, but an outage is not. Errors must not quote the response body, and
// redirects are not followed.
func TestNoToken(t *testing.T) {
	t.Parallel()
	for status, rejected := range map[int]bool{401: true, 307: true, 429: false, 503: false} { // any order: independent
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/" {
				t.Error("the client followed a redirect")
			}
			w.Header().Set("Location", "/elsewhere")
			http.Error(w, "the secret planted is wrong", status)
		}))
		creds := &security.Credentials{Provider: &security.Provider{URL: server.URL, ClientID: "a", Secret: "planted"}}
		if err := Equip(creds); err != nil {
			t.Fatal(err)
		}
		_, err := Before(creds, func(context.Context, string) (net.Conn, error) { return nil, nil })(t.Context(), "")
		if text := fmt.Sprint(err); errors.Is(err, wire.ErrRefused) != rejected || strings.Contains(text, "planted") ||
			!strings.Contains(text, fmt.Sprint("status ", status)) {
			t.Errorf("status %d: %v", status, err)
		}
		server.Close()
	}
}
