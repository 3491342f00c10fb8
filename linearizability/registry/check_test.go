package registry

import "testing"

func TestCheck(t *testing.T) {
	register := func(subject string, schema, id int) Operation {
		return Operation{Request: Request{Kind: Register, Subject: subject, Schema: schema},
			Response: Response{Wrote: true, Versions: []Version{{Subject: subject, Number: 1, ID: id, Schema: schema}}}}
	}
	remove := func(permanent bool) Operation {
		return Operation{Request: Request{Kind: DeleteSubject, Subject: "a", Permanent: permanent},
			Response: Response{Wrote: true}}
	}
	first, inDoubt := register("a", 5, 1), register("a", 5, 1)
	inDoubt.InDoubt = true
	miss := Operation{Request: Request{Kind: GetByID, ID: 1}, Response: Response{Code: 40403}}
	hit := Operation{Request: miss.Request, Response: Response{Versions: first.Response.Versions}}
	for _, c := range []struct {
		name    string
		valid   bool
		history []Operation
	}{
		{"subjects share the ID of a schema", true, []Operation{miss, first, register("b", 5, 1), hit}},
		{"a write in doubt takes effect late", true, []Operation{inDoubt, miss, hit}},
		{"a write in doubt is lost", true, []Operation{inDoubt, register("b", 6, 1)}},
		{"a write in doubt disappears", false, []Operation{inDoubt, hit, miss}},
		{"an ID is assigned twice", false, []Operation{first, register("b", 6, 1)}},
		{"an acknowledged schema is missing", false, []Operation{first, miss}},
		{"a hit precedes the write", false, []Operation{hit, first}},
		{"a deleted ID is skipped", true, []Operation{first, remove(false), remove(true), register("a", 6, 2)}},
		{"a deleted ID is reused", false, []Operation{first, remove(false), remove(true), register("a", 6, 1)}},
	} {
		for i := range c.history {
			c.history[i].Begin, c.history[i].End = int64(2*i), int64(2*i+1)
		}
		if err := Check(c.history); (err == nil) != c.valid {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}
