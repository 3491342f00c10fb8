// Package schemas connects the CLI and the console to a schema registry.
package schemas

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/core/security"
	"odradek/internal/base/weborigin"
	"odradek/net/oauth"
)

// ErrNoRegistry means that no URL is configured, and that the cluster advertises none.
var ErrNoRegistry = errors.New("the cluster has no schema registry: set schema.registry.listener on the brokers, " +
	"or specify another registry with --registry URL")

// Connect returns a schema registry client. If config does not set the URL, Connect asks the cluster for it. The TLS
// settings, the credentials and the timeout default to those of the Kafka client.
func Connect(
	ctx context.Context, config schema.ClientConfig, admin *clientlib.Admin, cluster *clientlib.Config,
) (*schema.Client, error) {
	if config.URL == "" {
		advertised, err := admin.SchemaRegistryURL(ctx)
		if err == nil {
			err = checkAdvertised(advertised, cluster.Bootstrap)
		}
		if err != nil {
			return nil, err
		}
		config.URL = advertised
	}
	if config.HTTPClient == nil {
		config.HTTPClient = HTTPClient(cluster.TLS)
	}
	if config.Authorize == nil && cluster.Login != nil {
		config.Authorize = kafkaCredentials(cluster.Login)
	}
	config.Timeout = cmp.Or(config.Timeout, cluster.Timeout)
	return schema.NewClient(config)
}

// checkAdvertised rejects a loopback registry URL that a remote cluster advertises, because it would reach an unrelated
// registry on this machine.
func checkAdvertised(advertised, bootstrap string) error {
	if advertised == "" {
		return ErrNoRegistry
	}
	local := slices.ContainsFunc(strings.Fields(strings.ReplaceAll(bootstrap, ",", " ")), weborigin.Loopback)
	if u, err := url.Parse(advertised); err == nil && weborigin.Loopback(u.Host) && !local {
		return fmt.Errorf("the cluster advertises the schema registry %s, which works only on the broker's host: "+
			"specify --registry URL, or set schema.registry.advertised.url on the brokers", u.Redacted())
	}
	return nil
}

// HTTPClient returns a client with the given TLS settings, which may be nil.
func HTTPClient(config *tls.Config) *http.Client {
	return &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config.Clone(),
		MaxIdleConnsPerHost: Concurrency, IdleConnTimeout: 30 * time.Second}}
}

// kafkaCredentials returns a function that adds the SASL password or token to a request. It adds them only for HTTPS or
// a loopback address.
func kafkaCredentials(login *security.Credentials) func(*http.Request) error {
	return func(r *http.Request) error {
		switch {
		case r.URL.Scheme != "https" && !weborigin.Loopback(r.URL.Host), login.Mechanism == security.GSSAPI:
		case login.AWS != nil: // an IAM signature is valid only for the brokers
		case login.Tokens != nil:
			// With an explicit URL, no broker connection has requested a token yet.
			noDial := func(context.Context, string) (net.Conn, error) { return nil, nil }
			if _, err := oauth.Before(login, noDial)(r.Context(), ""); err != nil {
				return err
			}
			token, err := login.Tokens.Token()
			if err != nil {
				return err
			}
			r.Header.Set("Authorization", "Bearer "+string(token))
		default:
			r.SetBasicAuth(login.User, string(login.Password))
		}
		return nil
	}
}

// Status returns the HTTP status of a registry's error response, or 0 for any other error.
func Status(err error) int {
	if failure, ok := errors.AsType[*schema.Error](err); ok {
		return failure.Status
	}
	return 0
}
