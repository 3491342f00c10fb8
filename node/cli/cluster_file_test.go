package cli

import (
	"reflect"
	"testing"

	"odradek/internal/base/input/jsonfile/fieldtest"
)

func TestIncompleteClusterFiles(t *testing.T) {
	fieldtest.Format{
		Type:     reflect.TypeFor[plan](),
		Sample:   `{"clusterId":"id","nodes":[{"id":1,"broker":9092,"controller":9093,"admin":9644,"registry":8081}]}`,
		Optional: []string{"nodes.controller", "nodes.registry"},
		Read:     func(path string) error { _, err := readPlan(path); return err },
	}.Run(t)
}
