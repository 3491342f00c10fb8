package cli

import (
	"log/slog"
	"net"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/node/runtime"
	"odradek/node/settings"
)

func TestTheRegistryIsOnOnlyWithoutAConfiguration(t *testing.T) {
	for _, c := range []struct {
		sources settings.Sources
		want    string
	}{
		{settings.Sources{Set: []string{"num.partitions=2"}}, "127.0.0.1:8081"},
		{settings.Sources{Set: []string{"schema.registry.listener="}}, ""},
		{settings.Sources{Set: []string{"listeners=PLAINTEXT://127.0.0.1:0"}}, ""},
		{settings.Sources{Environ: []string{"KAFKA_NUM_PARTITIONS=2"}}, ""},
	} {
		if _, cfg := parseSources(t, c.sources); cfg.Registry.Listener != c.want {
			t.Errorf("%+v: the listener is %q", c.sources, cfg.Registry.Listener)
		}
	}
}

func parseSources(t *testing.T, sources settings.Sources) (*settings.Settings, *config.Node) {
	given, err := settings.Gather(sources)
	var cfg *config.Node
	if err == nil {
		cfg, err = given.Parse()
	}
	if err != nil {
		t.Fatal(err)
	}
	return given, cfg
}

func TestATakenPortStopsOnlyAConfiguredRegistry(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	f := flagsFor(t.TempDir(), "schema.registry.listener="+taken.Addr().String())
	f.beside.Registry = func() (runtime.Schemas, StartRegistry) { return nil, nil }
	wantRefused(t, f, "--set schema.registry.listener=HOST:PORT")

	given, cfg := parseSources(t, settings.Sources{})
	cfg.Registry.Listener = taken.Addr().String() // instead of the default port
	var out output
	s, errs := f.validate(given, cfg, slog.New(slog.NewTextHandler(&out, nil)))
	err = s.registry.listen(&f.beside, &s.options)
	if err != nil || len(errs) > 0 || !strings.Contains(out.String(), "schema-registry-disabled") {
		t.Errorf("%v, %v, log: %s", err, errs, &out)
	}
	for _, entry := range s.options.Config {
		if entry.Key == config.RegistryListenerKey {
			t.Errorf("the node advertises %s, which belongs to another process", entry.Value)
		}
	}
}

func TestRegistryOfALocalCluster(t *testing.T) {
	p := plan{Nodes: []planNode{{ID: 1, Registry: 18081}}}
	const secured = "listener.security.protocol.map=PLAINTEXT:SSL"
	for set, want := range map[string]bool{"": true, "schema.registry.listener=": false, secured: false,
		secured + " schema.registry.ssl=true": true} {
		args := strings.Join(p.arguments(p.Nodes[0], "data", strings.Fields(set)), " ")
		if strings.Contains(args, "schema.registry.listener=127.0.0.1:18081") != want {
			t.Errorf("--set %s: %s", set, args)
		}
	}
}
