package cli

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/core/base/properties"
	"odradek/core/config"
	"odradek/node/settings"
)

func TestAllPropertiesFilesAreChecked(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	var cfg config.Node
	cfg.Iceberg.CatalogFile, cfg.Mirror.Dir = write("catalog", `token="hunter2"`), dir
	write("source.properties", `sasl.password=hunter2\x`)
	server := write("server", "broker.rack=a # zone\nconfig.providers=file\n"+
		"config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"+
		"ssl.key.password=${file:"+properties.Escape(write("secrets", `key=hunter2\x`+"\n"+`unused=\x`))+":key}")
	given, err := settings.Gather(settings.Sources{File: server})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	logConfigWarnings(slog.New(slog.NewTextHandler(&out, nil)), server, given, &cfg)
	for _, key := range []string{"broker.rack", "key", "token", "sasl.password"} {
		if !strings.Contains(out.String(), "line=1 key="+key+" ") {
			t.Errorf("no warning about %s in:\n%s", key, &out)
		}
	}
	if strings.Contains(out.String(), "hunter2") || strings.Contains(out.String(), "unused") {
		t.Errorf("the log has a secret or an unused property:\n%s", &out)
	}
}
