package console

import (
	"context"
	"encoding/base64"
	"hash/fnv"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
)

const (
	nameTimeout = time.Second // how long a page waits for the cluster name
	nameTTL     = time.Minute // the name can change when nodes restart
	nameRetry   = 10 * time.Second
	nameMax     = 40 // maximum bytes displayed
	idMax       = 6  // the length to which a random cluster ID is shortened
)

// identity is the name and color that distinguish one cluster's pages from another's.
type identity struct {
	Name       string
	Color      string // one of Colors; empty until the cluster is known
	ByID       bool   // the cluster has no name, so Name is its ID
	fromConfig bool   // read from the broker configuration, which needs a permission
}

// iconColors are the colors of the tab icon. They are visible on both light and dark tabs.
var iconColors = map[string]string{"red": "#d9453b", "orange": "#d97a1f", "yellow": "#b8930f", "green": "#2f9e5b",
	"teal": "#1f9aa3", "blue": "#4d7bb5",
	"purple": "#9467d6", "pink": "#d655a0"}

// Colors returns the valid values of cluster.color.
func Colors() []string {
	k, _ := config.Find(config.NodeKeys, colorKey)
	return slices.Clone(k.Valid[1:])
}

const (
	nameKey  = "cluster.name"
	colorKey = "cluster.color"
)

// identityCache holds the last identity read from the cluster. All users of the console share it.
type identityCache struct {
	refreshing sync.Mutex // held during a refresh; other requests do not wait for it

	mu   sync.Mutex
	last identity
	next time.Time // the time of the next refresh
}

// identity returns the cluster's name and color. The console's options take precedence, then the brokers'
// configuration, then the cluster ID.
func (c *Console) identity(ctx context.Context, s *session) identity {
	n := &c.names
	if s != nil && n.refreshing.TryLock() {
		defer n.refreshing.Unlock()
		if n.due() {
			found, err := s.identify(ctx)
			n.update(found, err)
		}
	}
	n.mu.Lock()
	out := n.last
	n.mu.Unlock()
	if c.options.Name != "" {
		out = identity{Name: c.options.Name}
	}
	if c.options.Color != "" {
		out.Color = c.options.Color
	}
	if out.Color == "" && out.Name != "" {
		out.Color = colorOf(out.Name)
	}
	if len(out.Name) > nameMax {
		out.Name = cutText([]byte(out.Name), nameMax) + "…"
	}
	return out
}

func (n *identityCache) due() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return time.Now().After(n.next)
}

func (n *identityCache) update(found identity, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err != nil {
		n.next = time.Now().Add(nameRetry)
		return
	}
	if found.fromConfig || !n.last.fromConfig { // a user with fewer permissions must not erase the name
		n.last = found
	}
	if n.next = time.Now().Add(nameTTL); !n.last.fromConfig {
		n.next = time.Now().Add(nameRetry) // the next user may have the permission
	}
}

// identify reads the identity from the cluster. It falls back to the cluster ID if the user may not describe
// configurations.
func (s *session) identify(ctx context.Context) (out identity, err error) {
	ctx, cancel := context.WithTimeout(ctx, nameTimeout)
	defer cancel()
	found, err := s.admin().Cluster(ctx)
	if err != nil || len(found.Brokers) == 0 {
		return out, err
	}
	configs, err := s.admin().Configs(ctx, clientlib.BrokerResource(found.Brokers[0].ID), nameKey, colorKey)
	out.fromConfig = err == nil
	for _, e := range configs {
		switch {
		case e.Value == nil:
		case e.Name == nameKey:
			out.Name = strings.TrimSpace(*e.Value)
		case e.Name == colorKey:
			out.Color = strings.ToLower(*e.Value)
		}
	}
	if out.Name == "" {
		out.Name, out.ByID = shortID(found.ID), true
	}
	return out, ctx.Err()
}

// shortID abbreviates a randomly generated cluster ID, and returns any other ID unchanged.
func shortID(id string) string {
	if decoded, err := base64.RawURLEncoding.DecodeString(id); err == nil && len(decoded) == 16 {
		return id[:idMax]
	}
	return id
}

// colorOf derives a stable color from a name. It never picks red, which suggests a problem.
func colorOf(name string) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(name))
	list := slices.DeleteFunc(Colors(), func(c string) bool { return c == "red" })
	return list[h.Sum32()%uint32(len(list))]
}

// icon serves the tab icon in the cluster's color.
func icon(w http.ResponseWriter, r *http.Request) {
	content, err := static.ReadFile("static/icon.svg")
	if err != nil {
		panic(err) // the file is embedded
	}
	if shade := iconColors[r.URL.Query().Get("color")]; shade != "" {
		content = []byte(strings.Replace(string(content), iconColors["blue"], shade, 1))
	}
	w.Header().Set("Content-Type", "image/svg+xml")
	w.Header().Set("Cache-Control", "no-cache")
	_, _ = w.Write(content)
}
