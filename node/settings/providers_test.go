package settings

import (
	"strings"
	"testing"
)

func TestStaticReferences(t *testing.T) {
	sources := Sources{Environ: []string{"KAFKA_CONFIG_PROVIDERS=env", "PARTITIONS=7",
		"KAFKA_CONFIG_PROVIDERS_ENV_CLASS=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
		"KAFKA_NUM_PARTITIONS=${env:MISSING}"}}
	if _, err := Gather(sources); err == nil || !strings.HasPrefix(err.Error(), "KAFKA_NUM_PARTITIONS: ") {
		t.Errorf("the error must name the source of the reference: %v", err)
	}
	sources.Environ = append(sources.Environ, "MISSING=3")
	sources.Set = []string{"num.partitions=${env:PARTITIONS}"}
	given, err := Gather(sources)
	if err != nil {
		t.Fatal(err)
	}
	if cfg, err := given.Parse(); err != nil || cfg.NumPartitions != 7 {
		t.Errorf("num.partitions was not resolved: %v", err)
	}
}
