package cli

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"odradek/clientlib/schema"
	"odradek/core/security"
	"odradek/internal/admin/cli/schemacmd"
	"odradek/internal/admin/schemas"
	"odradek/net/secure"
)

const (
	registryVariable = "ODRADEK_REGISTRY"
	registryURLKey   = "schema.registry.url"
	registryUserKey  = "basic.auth.user.info"
	registryTrustKey = "schema.registry.ssl.truststore.location"
)

// Schema returns the command `odradek schema`.
func Schema() *cobra.Command {
	parent := group("schema", "Manage Avro, Protobuf and JSON schemas in a schema registry")
	for _, c := range schemacmd.Commands() {
		c.Args = args(c.Args, c.Arguments)
		registryFlag(c.Command)
		parent.AddCommand(onCluster(c.Command, func(ctx context.Context, s *session, args []string) error {
			return schemacmd.WithExitCode(c.Action(ctx, s.forSchemas(), args))
		}))
	}
	return parent
}

func registryFlag(cmd *cobra.Command) {
	cmd.Flags().String("registry", "",
		"URL of the schema registry (default: "+registryVariable+", the client property "+
			registryURLKey+", the profile, or the cluster's own registry)")
}

func registrySettings() (list []setting) {
	for key, doc := range map[string]string{ // the caller sorts them
		registryURLKey:   "comma-separated URLs of the schema registry",
		registryUserKey:  "USER:PASSWORD for the schema registry (default: the SASL credentials)",
		registryTrustKey: "file with the CA certificates of the schema registry (default: as for the brokers)",

		"schema.registry.ssl.truststore.password": "password of the file in " + registryTrustKey,
	} {
		list = append(list, setting{key, doc, func(c *clientConfig, v string) error {
			c.security[key] = v
			return nil
		}})
	}
	return list
}

func (s *session) forSchemas() *schemacmd.Session {
	return &schemacmd.Session{Command: s.cmd, JSON: s.json(), Show: s.show, Log: s.say,
		Connect: func(ctx context.Context) (*schema.Client, error) {
			config, err := s.registryConfig()
			if err != nil {
				return nil, err
			}
			return schemas.Connect(ctx, config, s.admin(), &s.config.client)
		}}
}

// registryConfig returns the settings that the user gave for the registry. Without a URL, the cluster provides one.
func (s *session) registryConfig() (config schema.ClientConfig, err error) {
	given := s.config.security
	flag, _ := s.cmd.Flags().GetString("registry")
	for _, source := range [][2]string{{"--registry", flag}, {registryVariable, os.Getenv(registryVariable)},
		{"client property " + registryURLKey, given[registryURLKey]}, {"profile", s.profileRegistry}} {
		config.URL = cmp.Or(config.URL, source[1])
		if err := checkRegistryURL(source[0], config.URL); err != nil {
			return config, err
		}
	}
	if user, password, ok := strings.Cut(given[registryUserKey], ":"); ok {
		config.Authorize = func(r *http.Request) error { r.SetBasicAuth(user, password); return nil }
	} else if user != "" {
		return config, usagef("invalid client property %s: expected USER:PASSWORD", registryUserKey)
	}
	if given[registryTrustKey] == "" {
		return config, nil
	}
	wanted, err := security.ReadTLS(func(key string) (string, bool) {
		v, ok := given["schema.registry."+key]
		return v, ok
	})
	var trusted *secure.Certificates
	if err == nil {
		trusted, err = secure.Read(&wanted)
	}
	if err != nil {
		return config, usagef("client property %s: %w", registryTrustKey, err)
	}
	settings := trusted.Client("")
	if brokers := s.config.client.TLS; brokers != nil {
		settings.Certificates, settings.GetClientCertificate = brokers.Certificates, brokers.GetClientCertificate
	}
	config.HTTPClient = schemas.HTTPClient(settings)
	return config, nil
}

func checkRegistryURL(source, url string) error {
	if _, err := schema.NewClient(schema.ClientConfig{URL: url}); err != nil && url != "" {
		return usagef("%s: %w", source, err)
	}
	return nil
}

// checkProfileRegistry validates the registry URL of a profile. It rejects a URL with credentials, because profiles do
// not store credentials.
func checkProfileRegistry(url string) error {
	if strings.Contains(url, "@") {
		return usagef("--registry must not contain credentials: set %s in the client properties file", registryUserKey)
	}
	return checkRegistryURL("--registry", url)
}
