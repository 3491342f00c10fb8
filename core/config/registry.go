package config

import (
	"strconv"
	"strings"
)

// The keys that enable the HTTP listeners.
const (
	RegistryListenerKey  = "schema.registry.listener"
	HTTPProxyListenerKey = "http.proxy.listener"
)

// HTTPSDoc returns the description of the ssl property of an HTTP listener.
func HTTPSDoc(listenerKey string) string {
	return "Whether " + listenerKey + " serves only HTTPS. If this is not set and a Kafka listener uses TLS, it " +
		"serves both HTTPS and HTTP, but accepts credentials from other machines only over HTTPS. With false, it " +
		"also accepts them over HTTP."
}

// Dynamic properties that protect schema IDs from being assigned twice; see design record 82.
const (
	RegistryAssignedKey = "schema.registry.assigned.ids"
	RegistryRestoredKey = "schema.registry.restored"
)

// Registry is the configuration of the schema registry.
type Registry struct {
	Listener           string // HOST:PORT, or empty if this node does not serve the registry
	AdvertisedURL      string // empty: derived from Listener
	Topic              string
	Compatibility      string // in upper case
	YieldGroup         string
	MaxSchemaBytes     int
	MaxWritesPerSecond int
	TLS                bool
}

// HTTPProxy is the configuration of the HTTP API for producing and reading records.
type HTTPProxy struct {
	Listener string // HOST:PORT, or empty if it is disabled
	TLS      bool
}

// readRegistry reads the keys of the schema registry and the HTTP API.
func (n *Node) readRegistry(v *values) error {
	n.Registry = Registry{
		Listener:           v.text(RegistryListenerKey),
		AdvertisedURL:      strings.TrimRight(v.text("schema.registry.advertised.url"), "/"),
		Topic:              v.text("schema.registry.topic"),
		Compatibility:      strings.ToUpper(v.text("schema.registry.compatibility.level")),
		YieldGroup:         v.text("schema.registry.yield.group"),
		MaxSchemaBytes:     int(v.long("schema.registry.max.schema.bytes")),
		MaxWritesPerSecond: int(v.long("schema.registry.max.writes.per.second")),
		TLS:                v.flag("schema.registry.ssl"),
	}
	n.HTTPProxy = HTTPProxy{Listener: v.text(HTTPProxyListenerKey), TLS: v.flag("http.proxy.ssl")}
	for _, key := range []string{RegistryListenerKey, HTTPProxyListenerKey} {
		if _, _, ok := splitHTTPAddress(v.text(key)); !ok && v.text(key) != "" {
			return keyErr(key, "%s must be HOST:PORT without a scheme, such as 127.0.0.1:8081, not %q", key,
				v.text(key))
		}
	}
	if url := n.Registry.AdvertisedURL; url != "" &&
		(!strings.HasPrefix(url, "http://") && !strings.HasPrefix(url, "https://") || strings.Contains(url, "@")) {
		return keyErr("schema.registry.advertised.url", "schema.registry.advertised.url must start with http:// or "+
			"https://, followed by a host without credentials")
	}
	if err := CheckTopicName(n.Registry.Topic); err != nil {
		return keyErr("schema.registry.topic", "schema.registry.topic: %v", err)
	}
	if InternalTopic(n.Registry.Topic) {
		return keyErr("schema.registry.topic", "schema.registry.topic cannot be the internal topic %s; use a "+
			"dedicated topic, such as _schemas", n.Registry.Topic)
	}
	return nil
}

func splitHTTPAddress(address string) (host, port string, ok bool) {
	i := strings.LastIndexByte(address, ':')
	if i < 0 || strings.ContainsAny(address, "/, ") {
		return "", "", false
	}
	_, err := strconv.ParseUint(address[i+1:], 10, 16)
	return strings.Trim(address[:i], "[]"), address[i+1:], err == nil
}

// URL returns the registry's advertised URL, or "" if this node does not serve the registry.
// brokerHost replaces a wildcard address.
func (r *Registry) URL(brokerHost string) string {
	host, port, ok := splitHTTPAddress(r.Listener)
	if !ok {
		return ""
	}
	if r.AdvertisedURL != "" {
		return r.AdvertisedURL
	}
	if isWildcardHost(host) {
		host = brokerHost
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if r.TLS {
		return "https://" + host + ":" + port
	}
	return "http://" + host + ":" + port
}

// Stores reports whether this node serves a registry that stores its schemas in the topic.
func (r *Registry) Stores(topic string) bool { return r.Listener != "" && topic == r.Topic }

// SchemasTopicConfigs returns the configs of a new schemas topic. A batch must have room for a
// schema of the maximum size after JSON escaping.
func SchemasTopicConfigs() []Entry {
	return []Entry{{"cleanup.policy", "compact"}, {"flush.messages", "1"}, {"unclean.leader.election.enable", "false"},
		{"compression.type", "producer"}, {"segment.bytes", "16777216"}, {"max.message.bytes", "8388608"},
		{"delete.retention.ms", "604800000"}}
}
