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

// issue returns a token of alice's, and the key set that it needs.
func issue(t *testing.T, keyID string) (security.Secret, []byte) {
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

func running(t *testing.T, address string) *Keys {
	t.Helper()
	k, err := NewKeys(&security.Issuer{KeysURL: address, UserClaim: "sub", RefreshMs: 3_600_000}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	go k.Run(t.Context())
	return k
}

// Whoever shows unknown keys shares the fetches of all others.
func TestUnknownKeysCostFewFetches(t *testing.T) {
	t.Parallel()
	var fetches atomic.Int64
	_, set := issue(t, "known")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fetches.Add(1)
		_, _ = w.Write(set)
	}))
	defer server.Close()
	began, k := time.Now(), running(t, server.URL)
	unknown, _ := issue(t, "unknown")
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() {
			if _, _, err := k.Verify(unknown); err == nil {
				t.Error("it is taken")
			}
		})
	}
	all.Wait()
	if n := fetches.Load(); n > 1+int64(time.Since(began)/askEvery) {
		t.Errorf("%d fetches in %v", n, time.Since(began))
	}
}

// Keys and tokens may lie in files, as editors save them. A key that is withdrawn holds no more.
func TestFiles(t *testing.T) {
	t.Parallel()
	keys, token := filepath.Join(t.TempDir(), "keys"), filepath.Join(t.TempDir(), "token")
	first, set := issue(t, "first")
	if err := errors.Join(os.WriteFile(keys, append([]byte("\ufeff"), set...), 0o600),
		os.WriteFile(token, []byte(string(first)+"\r\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	login, k := &security.Credentials{Provider: &security.Provider{URL: "file:" + token}}, running(t, "file://"+keys)
	if err := errors.Join(Equip(login), login.Tokens.(*Source).await(t.Context())); err != nil {
		t.Fatal(err)
	}
	shown, _ := login.Tokens.Token()
	if user, holdsMs, err := k.Verify(shown); user != "alice" || holdsMs < 3_000_000 || err != nil {
		t.Fatalf("%q for %d ms: %v", user, holdsMs, err)
	}
	second, set := issue(t, "second")
	if err := os.WriteFile(keys, set, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := k.Verify(second); err != nil {
		t.Errorf("the next key: %v", err)
	}
	if _, _, err := k.Verify(first); err == nil {
		t.Error("the withdrawn key holds")
	}
}

// A provider that refuses ends what waits, one that is away does not; neither is quoted or followed.
func TestNoToken(t *testing.T) {
	t.Parallel()
	for status, refused := range map[int]bool{401: true, 307: true, 429: false, 503: false} { // any order: each by itself
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/" {
				t.Error("a redirect is followed")
			}
			w.Header().Set("Location", "/elsewhere")
			http.Error(w, "the secret planted is wrong", status)
		}))
		login := &security.Credentials{Provider: &security.Provider{URL: server.URL, ClientID: "a", Secret: "planted"}}
		if err := Equip(login); err != nil {
			t.Fatal(err)
		}
		_, err := Before(login, func(context.Context, string) (net.Conn, error) { return nil, nil })(t.Context(), "")
		if text := fmt.Sprint(err); errors.Is(err, wire.ErrRefused) != refused || strings.Contains(text, "planted") ||
			!strings.Contains(text, fmt.Sprint("status ", status)) {
			t.Errorf("status %d: %v", status, err)
		}
		server.Close()
	}
}
