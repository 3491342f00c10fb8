package model

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// notModelled lists the served APIs that have no model yet. Other oracles check some fields of their responses.
// Package election models the APIs of the metadata quorum.
const notModelled = logsNotModelled + groupsNotModelled + adminsNotModelled

func TestEveryAPIIsModelledOrListed(t *testing.T) {
	listed := strings.Fields(notModelled)
	stale := slices.Clone(listed)
	for _, row := range slices.Concat(api.Served, api.ByController, api.TierServed, api.TierByController,
		api.MirrorServed, api.IcebergServed) {
		if modelled := specOf(kmsg.Key(row.Key)).expect != nil; modelled == slices.Contains(listed, row.Name) {
			t.Errorf("%s must either have a model or be in notModelled (it has a model: %t)", row.Name, modelled)
		}
		stale = slices.DeleteFunc(stale, func(name string) bool { return name == row.Name })
	}
	if len(stale) > 0 {
		t.Errorf("notModelled lists APIs that the broker does not serve: %v", stale)
	}
}

// The test changes each field of a response in turn, and expects the comparison to name it in some served version.
func TestEveryFieldIsComparedOrListed(t *testing.T) {
	for _, row := range api.Served {
		s := specOf(kmsg.Key(row.Key))
		if s.expect == nil {
			continue
		}
		_, fields := filledResponse(row.Key)
		for i, f := range fields {
			listed := slices.ContainsFunc(s.unchecked, func(u [2]string) bool {
				return u[1] != "" && slices.Contains(strings.Split(strings.ReplaceAll(f.path, "[0]", ""), "."), u[0])
			})
			if compared := detectsChange(row, i); compared == listed {
				t.Errorf("%s%s must either be compared or be listed with a reason (it is compared: %t)", row.Name,
					f.path, compared)
			}
		}
		for _, u := range s.unchecked {
			if !slices.ContainsFunc(fields, func(f field) bool { return strings.Contains(f.path, "."+u[0]) }) {
				t.Errorf("%s has no field %s", row.Name, u[0])
			}
		}
	}
}

func detectsChange(row api.Range, index int) bool {
	for version := row.Min; version <= row.Max; version++ {
		req := kmsg.RequestForKey(int16(row.Key))
		req.SetVersion(version)
		expected, _ := filledResponse(row.Key)
		actual, fields := filledResponse(row.Key)
		actual.SetVersion(version)
		change(fields[index].value)
		v := &view{Exchange: &Exchange{spec: specOf(kmsg.Key(row.Key)), request: req, broker: &Broker{}},
			actual:  actual,
			allowed: map[string][]any{}}
		if err := v.compare(expected); err != nil && strings.HasPrefix("."+err.Error(), fields[index].path+" is ") {
			return true
		}
	}
	return false
}

type field struct {
	path  string
	value reflect.Value
}

// filledResponse returns a response with one entry in each array of structs, and all of its other fields.
func filledResponse(key api.Key) (kmsg.Response, []field) {
	resp := kmsg.ResponseForKey(int16(key))
	return resp, fill("", reflect.ValueOf(resp).Elem())
}

func fill(path string, v reflect.Value) (fields []field) {
	switch kind := v.Kind(); {
	case path == ".Version": // it is not part of the encoding
	case kind == reflect.Struct && v.Type() != reflect.TypeFor[kmsg.Tags]():
		for i := range v.NumField() {
			fields = append(fields, fill(path+"."+v.Type().Field(i).Name, v.Field(i))...)
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return fill(path+"[0]", v.Index(0))
	case kind == reflect.Pointer && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.New(v.Type().Elem()))
		return fill(path, v.Elem())
	default:
		return []field{{path, v}}
	}
	return fields
}

// change replaces a default value with another value.
func change(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		v.Addr().Interface().(*kmsg.Tags).Set(99, []byte{1})
	case reflect.Pointer:
		v.Set(reflect.ValueOf(kmsg.StringPtr("x")))
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Array:
		change(v.Index(0))
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	default:
		v.Set(reflect.ValueOf(3).Convert(v.Type()))
	}
}
