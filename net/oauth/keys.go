package oauth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"odradek/core/security"
)

// Keys are the public keys of an issuer, and look at its tokens. While the issuer is away the keys
// that it had last go on holding.
type Keys struct {
	of     security.Issuer
	url    *url.URL
	client *http.Client
	log    *slog.Logger
	wanted chan struct{} // somebody has a token that no key fits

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
	return k.keys[id], k.keys != nil
}

func (k *Keys) fetch(ctx context.Context) (map[string][]jose.JSONWebKey, error) {
	if k.url.Scheme == "file" {
		text, err := readFile(k.url)
		if err != nil {
			return nil, err
		}
		return parseKeys([]byte(text))
	}
	content, err := get(ctx, k.client, k.url.String())
	if err != nil {
		return nil, err
	}
	return parseKeys(content)
}

// parseKeys reads a key set (RFC 7517). Keys of unknown kinds, and those that are not for signatures,
// are passed over: providers list them beside the others.
func parseKeys(content []byte) (map[string][]jose.JSONWebKey, error) {
	var set struct{ Keys []json.RawMessage }
	if json.Unmarshal(content, &set) != nil || set.Keys == nil {
		return nil, errors.New("the content is not a JSON Web Key Set: expected JSON with \"keys\", as served at the " +
			"jwks_uri in .well-known/openid-configuration")
	}
	if len(set.Keys) > keysMax {
		return nil, fmt.Errorf("the key set has more than %d keys", keysMax)
	}
	keys := map[string][]jose.JSONWebKey{}
	for _, raw := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) == nil && (key.Use == "" || key.Use == "sig") {
			if key = key.Public(); key.Valid() {
				keys[key.KeyID] = append(keys[key.KeyID], key)
			}
		}
	}
	return keys, nil
}
