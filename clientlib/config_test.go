package clientlib

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/proto"
)

// configEntry is a public configuration and the call that accepts it.
type configEntry struct {
	name  string
	fresh func() any // returns a pointer to a valid configuration
	use   func(c *Client, cfg any) error
}

func errorOf[T any](_ T, err error) error { return err }

var configEntryPoints = []configEntry{
	{"Config", func() any { return &Config{Bootstrap: "127.0.0.1:1"} }, func(_ *Client, cfg any) error {
		c, err := New(*cfg.(*Config))
		if err == nil {
			c.Close()
		}
		return err
	}},
	{"GroupConfig", func() any { return &GroupConfig{ID: "g", Topics: []string{"t"}} },
		func(c *Client, cfg any) error { return errorOf(c.Group(*cfg.(*GroupConfig))) }},
	{"ShareConfig", func() any { return &ShareConfig{ID: "g", Topics: []string{"t"}} },
		func(c *Client, cfg any) error { return errorOf(c.Share(*cfg.(*ShareConfig))) }},
	{"ProducerConfig", func() any { return &ProducerConfig{} },
		func(c *Client, cfg any) error { return errorOf(c.NewProducer(*cfg.(*ProducerConfig))) }},
	{"ConsumerConfig", func() any { return &ConsumerConfig{} },
		func(c *Client, cfg any) error { return errorOf(c.NewConsumer(*cfg.(*ConsumerConfig))) }},
}

// tinyValuesWork lists the released fields that are not timeouts. A program that sets them below one
// millisecond works, so they stay accepted. Do not add new durations here.
var tinyValuesWork = []string{"GroupConfig.HeartbeatInterval", "GroupConfig.AutoCommit"}

// byteCounts lists the int64 fields that are not durations.
var byteCounts = []string{"ProducerConfig.BufferMemory"}

// int64Fields returns the index paths of a struct's exported fields of kind int64, by dotted name.
func int64Fields(prefix string, typ reflect.Type, parent []int, into map[string][]int, visited map[string]bool) {
	visited[strings.TrimPrefix(typ.String(), "clientlib.")] = true
	for i := range typ.NumField() {
		f := typ.Field(i)
		name, index := prefix+"."+f.Name, append(slices.Clone(parent), i)
		switch {
		case !f.IsExported():
		case f.Type.Kind() == reflect.Int64:
			into[name] = index
		case f.Type.Kind() == reflect.Struct:
			int64Fields(name, f.Type, index, into, visited)
		}
	}
}

// TestEveryDurationRejectsAMistakenUnit sets each duration of each configuration to a number of
// milliseconds without a unit, and then to a valid value.
func TestEveryDurationRejectsAMistakenUnit(t *testing.T) {
	visited := map[string]bool{}
	for _, entry := range configEntryPoints {
		fields := map[string][]int{}
		int64Fields(entry.name, reflect.TypeOf(entry.fresh()).Elem(), nil, fields, visited)
		for name, index := range fields {
			use := func(value time.Duration) error {
				cfg := entry.fresh()
				reflect.ValueOf(cfg).Elem().FieldByIndex(index).SetInt(int64(value))
				return entry.use(newClient(t, "127.0.0.1:1"), cfg)
			}
			err := use(120000)
			if slices.Contains(tinyValuesWork, name) || slices.Contains(byteCounts, name) {
				if err != nil {
					t.Errorf("%s: 120000 must stay valid: %v", name, err)
				}
			} else if field := name[strings.LastIndex(name, "."):]; !errors.Is(err, proto.ErrInvalidDuration) ||
				!strings.Contains(err.Error(), field+": ") || !strings.Contains(err.Error(), "time.Millisecond") {
				t.Errorf("%s: 120000 gives %v, want an error that names the field and the unit", name, err)
			}
			if err := use(time.Millisecond); err != nil {
				t.Errorf("%s: 1 ms is rejected: %v", name, err)
			}
		}
	}
	for _, name := range configTypes(t) {
		if !visited[name] {
			t.Errorf("%s is not reachable from configEntryPoints", name)
		}
	}
}

// configTypes returns the exported types of this package whose names end in Config.
func configTypes(t *testing.T) (names []string) {
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			s, ok := node.(*ast.TypeSpec)
			if ok && s.Name.IsExported() && strings.HasSuffix(s.Name.Name, "Config") {
				names = append(names, s.Name.Name)
			}
		}
	}
	return names
}

// TestEveryFieldReachesTheStateMachine checks that the conversions copy each field to its namesake.
func TestEveryFieldReachesTheStateMachine(t *testing.T) {
	var client Config
	var producer ProducerConfig
	var consumer ConsumerConfig
	for _, c := range []struct {
		from    any
		convert func() (any, error)
	}{
		{&client.Connection, func() (any, error) { return client.protocol() }},
		{&producer, func() (any, error) { return producer.protocol() }},
		{&consumer, func() (any, error) { return consumer.protocol() }},
	} {
		from := reflect.ValueOf(c.from).Elem()
		for i := range from.NumField() {
			from.SetZero()
			field, name := from.Field(i), from.Type().Field(i).Name
			setNonZero(field)
			converted, err := c.convert()
			got := reflect.ValueOf(converted).FieldByName(name)
			if err != nil || !got.IsValid() ||
				!reflect.DeepEqual(got.Convert(field.Type()).Interface(), field.Interface()) {
				t.Errorf("%s.%s is %v after the conversion, want %v (%v)", from.Type(), name, got, field, err)
			}
		}
	}
}

func setNonZero(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Int64:
		v.SetInt(int64(time.Second))
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	default:
		v.Set(reflect.MakeMap(v.Type()))
	}
}

func TestNegativeTimeoutIsRejected(t *testing.T) {
	const want = "DeliveryTimeout: invalid duration: -1s"
	_, err := newClient(t, "127.0.0.1:1").NewProducer(ProducerConfig{DeliveryTimeout: -time.Second})
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
