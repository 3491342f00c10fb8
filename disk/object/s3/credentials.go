package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/internal/input/textfile"
)

// The environment variables that select a source in the library's IAM provider.
const (
	tokenFileVariable   = "AWS_WEB_IDENTITY_TOKEN_FILE"
	relativeURIVariable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
	fullURIVariable     = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
)

// provider is the part of credentials.Provider that the Store uses.
type provider interface {
	RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error)
	IsExpired() bool
}

// newProvider returns the provider for the credentials parameter. No mode falls back to another.
func newProvider(mode, region string) (provider, error) {
	if path, ok := strings.CutPrefix(mode, "file:"); ok {
		return &credentialsFile{path: path, profile: cmp.Or(os.Getenv("AWS_PROFILE"), "default")}, nil
	}
	switch mode {
	case "", "env":
		if err := requireVariables("env", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"); err != nil {
			return nil, err
		}
		return &credentials.Static{Value: credentials.Value{AccessKeyID: os.Getenv("AWS_ACCESS_KEY_ID"),
			SecretAccessKey: os.Getenv("AWS_SECRET_ACCESS_KEY"), SessionToken: os.Getenv("AWS_SESSION_TOKEN"),
			SignerType: credentials.SignatureV4}}, nil
	case "web-identity":
		return webIdentityProvider(region)
	case "container":
		return containerProvider()
	case "instance":
		if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
			return nil, errors.New("credentials=instance needs the instance metadata service, but " +
				"AWS_EC2_METADATA_DISABLED is true: unset the variable, or choose other credentials")
		}
		return instanceProvider(cmp.Or(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"),
			credentials.DefaultIAMRoleEndpoint))
	}
	return nil, fmt.Errorf("credentials=%s is not supported: use env, file:PATH, web-identity, container or instance",
		mode)
}

func requireVariables(mode string, variables ...string) error {
	for _, name := range variables {
		if os.Getenv(name) == "" {
			return fmt.Errorf("credentials=%s needs the environment variable %s: set it, or choose other "+
				"credentials with the URL's credentials parameter", mode, name)
		}
	}
	return nil
}

// rejectVariables rejects variables with which the IAM provider would use another source than the configured one.
func rejectVariables(mode string, variables ...string) error {
	for _, name := range variables {
		if os.Getenv(name) != "" {
			return fmt.Errorf("credentials=%s conflicts with the environment variable %s: unset it, or choose the "+
				"credentials that it belongs to", mode, name)
		}
	}
	return nil
}

func webIdentityProvider(region string) (provider, error) {
	if err := requireVariables("web-identity", tokenFileVariable, "AWS_ROLE_ARN"); err != nil {
		return nil, err
	}
	path := os.Getenv(tokenFileVariable)
	return &credentials.STSWebIdentity{
		Client:      &http.Client{Transport: newTransport(http.ProxyFromEnvironment)},
		STSEndpoint: cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), "https://"+amazonHost("sts", region)),
		RoleARN:     os.Getenv("AWS_ROLE_ARN"),
		GetWebIDTokenExpiry: func() (*credentials.WebIdentityToken, error) {
			token, err := textfile.Read(path, 1<<20)
			return &credentials.WebIdentityToken{Token: strings.TrimSpace(token)}, err
		},
	}, nil
}

// containerProvider always sets the provider's Endpoint, without which it would fall back to the instance metadata
// service.
func containerProvider() (provider, error) {
	endpoint := os.Getenv(fullURIVariable)
	if relative := os.Getenv(relativeURIVariable); relative != "" {
		endpoint = credentials.DefaultECSRoleEndpoint + relative
	}
	if endpoint == "" {
		return nil, requireVariables("container", relativeURIVariable+" or "+fullURIVariable)
	}
	if err := rejectVariables("container", tokenFileVariable); err != nil {
		return nil, err
	}
	return &credentials.IAM{Client: &http.Client{Transport: newTransport(nil)}, Endpoint: endpoint}, nil
}

func instanceProvider(endpoint string) (provider, error) {
	if err := rejectVariables("instance", tokenFileVariable, relativeURIVariable, fullURIVariable); err != nil {
		return nil, err
	}
	return &credentials.IAM{Client: &http.Client{Transport: newTransport(nil)},
		Endpoint: strings.TrimSuffix(endpoint, "/")}, nil
}

// cachedCredentials keeps a provider's value until it expires or the service rejects it. Unlike with the library's
// cache, a request that waits for another one's refresh still ends with its context.
type cachedCredentials struct {
	provider provider
	lock     chan struct{} // guards provider and value
	value    credentials.Value
	valid    atomic.Bool
}

func newCachedCredentials(p provider) *cachedCredentials {
	return &cachedCredentials{provider: p, lock: make(chan struct{}, 1)}
}

func (c *cachedCredentials) get(ctx context.Context) (credentials.Value, error) {
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return credentials.Value{}, ctx.Err()
	}
	if c.valid.Load() && !c.provider.IsExpired() {
		return c.value, nil
	}
	value, err := c.provider.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
	if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
		err = errors.New("the provider returned no access key")
	}
	c.value = value
	c.valid.Store(err == nil)
	return value, err
}

func (c *cachedCredentials) expire() { c.valid.Store(false) }
