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

// Keys holds the public keys of an issuer and verifies its tokens. While the issuer is unreachable, the last keys
// fetched stay valid.
type Keys struct {
	issuer         security.Issuer
	url            *url.URL
	client         *http.Client
	log            *slog.Logger
	fetchRequested chan struct{} // signals that a token matched no key
	skipped        []skippedKey  // keys skipped by the last fetch; only Run uses this

	mu            sync.Mutex
	keys          map[string][]jose.JSONWebKey // by key ID; nil until the first successful fetch
	nextFetchDone chan struct{}                // closed at the end of the next fetch that starts
}

const (
	// minFetchInterval limits the rate of fetches, because any client can present a token with an unknown key.
	minFetchInterval = time.Second
	// keyWaitTimeout is how long an authentication waits for keys.
	keyWaitTimeout = 5 * time.Second
	keysMax        = 1000
	// keysWithoutIDMax bounds the keys that are tried for a token without a key ID.
	keysWithoutIDMax = 16
)

// NewKeys returns an empty key set. Run fetches the keys.
func NewKeys(issuer *security.Issuer, log *slog.Logger) (*Keys, error) {
	u, err := parse("sasl.oauthbearer.jwks.endpoint.url", issuer.KeysURL)
	if err != nil {
		return nil, err
	}
	client, err := Client(&issuer.Endpoint)
	return &Keys{issuer: *issuer, url: u, client: client, log: log, fetchRequested: make(chan struct{}, 1),
		nextFetchDone: make(chan struct{})}, err
}

// Run refreshes the keys until the context is canceled.
func (k *Keys) Run(ctx context.Context) {
	for failures := 0; ; {
		k.mu.Lock()
		ended := k.nextFetchDone
		k.nextFetchDone = make(chan struct{})
		k.mu.Unlock()
		keys, err := k.fetch(ctx)
		minWait, maxWait := minFetchInterval, milliseconds(k.issuer.RefreshMs)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			if failures++; failures&(failures-1) == 0 { // Log with exponentially decreasing frequency.
				k.log.Warn("the identity provider's keys cannot be got: tokens are judged by those of before, if any",
					"url", k.url.Redacted(), "reason", err.Error())
			}
			maxWait = backoff(&k.issuer.Endpoint, failures)
			minWait = min(minWait, maxWait)
		default:
			if failures > 0 {
				k.log.Info("the identity provider's keys are got again", "url", k.url.Redacted())
			}
			k.mu.Lock()
			k.keys, failures = keys, 0
			k.mu.Unlock()
		}
		close(ended)
		if !pause(ctx, minWait, nil) || !pause(ctx, maxWait-minWait, k.fetchRequested) {
			return
		}
	}
}

// pause waits for d or a signal on wake. It returns false if the context is done.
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

// find returns the keys with the given ID. If fresh is true, it first waits for another fetch. known is false until a
// fetch has succeeded.
func (k *Keys) find(id string, fresh bool) (keys []jose.JSONWebKey, known bool) {
	if fresh {
		k.mu.Lock()
		next := k.nextFetchDone
		k.mu.Unlock()
		select {
		case k.fetchRequested <- struct{}{}:
		default:
		}
		pause(context.Background(), keyWaitTimeout, next)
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
