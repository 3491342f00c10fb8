package tierrules

import (
	"fmt"
	"reflect"

	"odradek/core/api"
	"odradek/sim/oracle"
)

// Message is a request or a response.
type Message interface {
	Key() int16
	AppendTo([]byte) []byte
	ReadFrom([]byte) error
}

// CheckEncoding verifies that the receiver of a tiermsg message decodes the value that its sender has built. It ignores
// other messages.
func CheckEncoding(run oracle.Run, sent Message) {
	if sent == nil {
		return
	}
	if key := api.Key(sent.Key()); key != api.AlterTier && key != api.ManageTier && key != api.RestoreBackup {
		return
	}
	got := reflect.New(reflect.TypeOf(sent).Elem())
	if err := got.Interface().(Message).ReadFrom(sent.AppendTo(nil)); err != nil || !same(reflect.ValueOf(sent), got) {
		run.Broken("O10", fmt.Sprintf("the %T %+v is decoded as %+v (error: %v)", sent, sent, got.Interface(), err))
	}
}

// same is like reflect.DeepEqual, but an empty slice equals nil.
func same(a, b reflect.Value) bool {
	equal := true
	switch a.Kind() {
	case reflect.Pointer, reflect.Interface:
		return a.IsNil() == b.IsNil() && (a.IsNil() || a.Elem().Type() == b.Elem().Type() && same(a.Elem(), b.Elem()))
	case reflect.Slice:
		equal = a.Len() == b.Len()
		for i := 0; equal && i < a.Len(); i++ {
			equal = same(a.Index(i), b.Index(i))
		}
	case reflect.Struct:
		for i := 0; equal && i < a.NumField(); i++ {
			equal = same(a.Field(i), b.Field(i))
		}
	default:
		return a.Equal(b)
	}
	return equal
}
