package httpproxy

import (
	"reflect"
	"strings"
	"testing"
)

func TestNoPartOfABodyIsDroppedSilently(t *testing.T) {
	const data = `{"type":"JSON","data":1}`
	v2 := func(record string) string { return `{"records":[{"value":0} , {` + record + `}]}` }
	v3 := func(members string) string { return `{"value":` + data + `,` + members + `}` }
	for _, c := range [][2]string{ // the body, and a part of the error if it is rejected
		{v2(`"key":"k"`), ""},
		{v2(`"Key" : "\"}" , "VALUE" : {"a":[1,"]"],"a":2,"name":"\ud800"}`), ""},
		{v2(`"topic":"t","key":null,"value":null,"partition":0,"offset":7,"timestamp":1,"headers":[ ]`), ""},
		{v2(`"value":1,"value":2`), `"value" appears twice`},
		{v2(`"value":1,"V\u0061lue":2`), `"value" appears twice`},
		{v2(`"key":1,"\u212aey":2`), `"key" appears twice`},
		{`{"records":[{"value":1}],"records":[{"value":2}]}`, `"records" appears twice`},
		{v2(`"key":"k","vaule":1`), `unknown member "vaule", but no "value"`},
		{v2(`"value":1,"headers":[{"name":"h"}]`), "use the v3 route"},
		{v2(`"value":1,"partition_id":1`), `write "partition"`},
		{`{"key":` + data + `}`, ""},
		{v3(`"id":"x","partition":null,"timestamp":null,"headers":[{"name":"\ufffd\ud83d\ude00"}]`), ""},
		{v3(`"timestamp":"1970-01-01T00:00:00Z"`), ""},
		{v3(`"timestamp":"0001-01-01T00:00:00Z"`), "before 1970"},
		{v3(`"value":` + data), `"value" appears twice`},
		{v3(`"key":{"type":"JSON","data":1,"data":2}`), `"data" appears twice`},
		{v3(`"headers":[{"name":"a","name":"b"}]`), `"name" appears twice`},
		{v3(`"headers":[{"key":"h","value":"eA=="}]`), `unknown member "key", but no "name"`},
		{v3(`"headers":[{"name":"\ud800"}]`), "half of a surrogate"},
		{v3(`"headers":[{"name":"` + "\xff" + `"}]`), "invalid UTF-8"},
		{v3(`"key":{"subject":"\udc00","data":1}`), "half of a surrogate"},
		{v3(`"partition":1`), `write "partition_id"`},
		{`{"key":` + data + `,"values":` + data + `}`, `unknown member "values"`},
	} {
		var err error
		if strings.HasPrefix(c[0], `{"records"`) {
			err = decodeBody([]byte(c[0]), new(v2Request), v2Body)
		} else {
			r := new(v3Request)
			if err = decodeBody([]byte(c[0]), r, v3Body); err == nil {
				err = r.check()
			}
		}
		if (err == nil) != (c[1] == "") || err != nil && !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %q", c[0], err, c[1])
		}
	}
}

func TestObjectsListEveryMember(t *testing.T) {
	var compare func(reflect.Type, *object)
	compare = func(of reflect.Type, o *object) {
		for of.Kind() != reflect.Struct {
			of = of.Elem()
		}
		for _, field := range reflect.VisibleFields(of) {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if inner, listed := o.members[name]; inner != nil {
				compare(field.Type, inner)
			} else if !listed && !field.Anonymous {
				t.Errorf("the member %q of %s is not listed", name, of)
			}
		}
	}
	compare(reflect.TypeFor[v2Request](), v2Body)
	compare(reflect.TypeFor[v3Request](), v3Body)
}
