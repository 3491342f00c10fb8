package oauth

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"odradek/core/security"
)

// Keys are the public keys of an issuer, and look at its tokens. While the issuer is away the keys
// that it had last go on holding.
type Keys struct {
	of      security.Issuer
	url     *url.URL
	client  *http.Client
	log     *slog.Logger
	wanted  chan struct{} // somebody has a token that no key fits
	skipped []skippedKey  // by the last fetch; only Run uses it

	mu   sync.Mutex
	keys map[string][]jose.JSONWebKey // by kid; nil: never got
	next chan struct{}                // closed when a fetch ends that has not begun yet
}

const (
	// askEvery is the least time between two fetches: anybody can show a token with an unknown key.
	askEvery = time.Second
	// awaitMost is how long a login waits for keys.
	awaitMost = 5 * time.Second
	keysMax   = 1000
	// keysWithoutIDMax bounds the keys that are tried for a token without a key ID.
	keysWithoutIDMax = 16
)

// NewKeys returns keys that Run is yet to get.
func NewKeys(of *security.Issuer, log *slog.Logger) (*Keys, error) {
	u, err := parse("sasl.oauthbearer.jwks.endpoint.url", of.KeysURL)
	if err != nil {
		return nil, err
	}
	client, err := Client(&of.Endpoint)
	return &Keys{of: *of, url: u, client: client, log: log, wanted: make(chan struct{}, 1), next: make(chan struct{})}, err
}

// Run keeps the keys current until the context ends.
func (k *Keys) Run(ctx context.Context) {
	for failures := 0; ; {
		k.mu.Lock()
		ended := k.next
		k.next = make(chan struct{})
		k.mu.Unlock()
		keys, err := k.fetch(ctx)
		least, most := askEvery, milliseconds(k.of.RefreshMs)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			if failures++; failures&(failures-1) == 0 { // ever more seldom
				k.log.Warn("the identity provider's keys cannot be got: tokens are judged by those of before, if any",
					"url", k.url.Redacted(), "reason", err.Error())
			}
			most = backoff(&k.of.Endpoint, failures)
			least = min(least, most)
		default:
			if failures > 0 {
				k.log.Info("the identity provider's keys are got again", "url", k.url.Redacted())
			}
			k.mu.Lock()
			k.keys, failures = keys, 0
			k.mu.Unlock()
		}
		close(ended)
		if !pause(ctx, least, nil) || !pause(ctx, most-least, k.wanted) {
			return
		}
	}
}

// pause waits for a time, or until it is woken. It reports whether the context goes on.
func pause(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-wake:
	}
	return ctx.Err() == nil
}

// find returns the keys that have an id; fresh: after the issuer was asked once more. known is false
// while it has never answered.
func (k *Keys) find(id string, fresh bool) (keys []jose.JSONWebKey, known bool) {
	if fresh {
		k.mu.Lock()
		next := k.next
		k.mu.Unlock()
		select {
		case k.wanted <- struct{}{}:
		default:
		}
		pause(context.Background(), awaitMost, next)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if id != "" {
		return k.keys[id], k.keys != nil
	}
	for _, id := range slices.Sorted(maps.Keys(k.keys)) {
		keys = append(keys, k.keys[id]...)
	}
	return keys[:min(len(keys), keysWithoutIDMax)], k.keys != nil
}

// fetch loads the key set. It logs each unusable key once, not at every refresh.
func (k *Keys) fetch(ctx context.Context) (map[string][]jose.JSONWebKey, error) {
	content, err := k.download(ctx)
	if err != nil {
		return nil, err
	}
	keys, skipped, err := parseKeys(content)
	if err != nil {
		return nil, err
	}
	for _, key := range skipped {
		if !slices.Contains(k.skipped, key) {
			k.log.Warn("jwks-key-skipped", "url", k.url.Redacted(), "kid", key.id, "reason", key.reason)
		}
	}
	k.skipped = skipped
	return keys, nil
}

func (k *Keys) download(ctx context.Context) ([]byte, error) {
	if k.url.Scheme == "file" {
		text, err := readFile(k.url)
		return []byte(text), err
	}
	return get(ctx, k.client, k.url.String())
}
