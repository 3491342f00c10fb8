// Package avrogen generates pairs of similar Avro schemas for tests.
package avrogen

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
)

// Pair returns two valid schemas that usually differ in a few places.
func Pair(seed uint64) (reader, writer string) { return generate(seed, 1), generate(seed, 2) }

func generate(seed, side uint64) string {
	g := generator{seed: seed, own: rand.New(rand.NewPCG(seed, side))}
	text, _ := json.Marshal(g.schema("", "", 0, false).json) // maps, slices and scalars always marshal
	return string(text)
}

type generator struct {
	seed    uint64
	own     *rand.Rand
	defined []generated
}

type generated struct {
	json    any
	name    string // identifies the type in a union
	example any    // a valid default, or nil if there is none
}

type object = map[string]any

// choose returns a number below n. It depends only on the seed and the position in the schema, so both schemas of a
// pair usually get the same number. Occasionally each gets its own, which creates the differences.
func (g *generator) choose(place string, n int) int {
	if g.own.IntN(24) == 0 {
		return g.own.IntN(n)
	}
	hash := fnv.New64a()
	hash.Write([]byte(place))
	return rand.New(rand.NewPCG(g.seed, hash.Sum64())).IntN(n)
}

func primitive(name, example string) generated {
	return generated{name, name, json.RawMessage(example)}
}

var primitives = [][]generated{
	{primitive("null", "null"), primitive("boolean", "true")},
	{primitive("int", "-3"), primitive("long", "5000000000"), primitive("float", "1.50"), primitive("double", "1e10"),
		{object{"type": "int", "logicalType": "date"}, "int", 1}, {object{"type": "double"}, "double", 0.00025},
		{object{"type": "long", "logicalType": "timestamp-millis"}, "long", 1}},
	{primitive("string", `"é\n"`), primitive("bytes", `"a"`),
		{object{"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}, "bytes", "a"},
		{object{"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 4}, "bytes", "a"}},
}

func (g *generator) schema(place, space string, depth int, inUnion bool) generated {
	kind := g.choose(place+"kind", 14)
	switch {
	case depth < 4 && (kind < 2 || depth == 0 && kind%3 != 0):
		return g.named("record", place, space, depth)
	case depth < 4 && kind < 5 && !inUnion:
		return g.union(place, space, depth)
	case depth < 4 && kind == 5:
		return generated{object{"type": "array", "items": g.schema(place+"a", space, depth+1, false).json}, "array",
			[]int{}}
	case depth < 4 && kind == 6:
		return generated{object{"type": "map", "values": g.schema(place+"m", space, depth+1, false).json}, "map",
			object{}}
	case kind == 7:
		return g.named("enum", place, space, depth)
	case kind == 8:
		return g.named("fixed", place, space, depth)
	case kind == 9 && len(g.defined) > 0:
		target := g.defined[g.choose(place+"target", len(g.defined))]
		if target.example == nil && space != "" && !strings.Contains(target.name, ".") {
			break // a namespace cannot refer to an enclosing record that has no namespace
		}
		if inUnion || target.example != nil { // a record can contain itself only through a union or a collection
			return target
		}
		return generated{object{"type": "array", "items": target.json}, "array", []int{}}
	}
	family := primitives[g.choose(place+"family", len(primitives))]
	return family[g.choose(place+"primitive", len(family))]
}

func (g *generator) union(place, space string, depth int) generated {
	family := primitives[g.choose(place+"family", len(primitives))]
	first := family[g.choose(place+"primitive", len(family))]
	branches, names := []any{first.json}, []string{first.name}
	for i := range g.choose(place+"branches", 4) {
		before := len(g.defined)
		branch := g.schema(fmt.Sprint(place, "u", i), space, depth+1, true)
		if slices.Contains(names, branch.name) {
			g.defined = g.defined[:before]
			continue
		}
		branches, names = append(branches, branch.json), append(names, branch.name)
	}
	return generated{branches, "union", first.example}
}

func (g *generator) named(kind, place, space string, depth int) generated {
	names := []string{"A" + place, "B" + place}
	name := names[g.choose(place+"name", 4)/3]
	definition := object{"type": kind, "name": name}
	if i := g.choose(place+"space", 5); i < 2 {
		space = []string{"shop", "com.example"}[i]
		definition["namespace"] = space
	}
	if i := g.choose(place+"aliases", 3); i > 0 {
		definition["aliases"] = [][]string{names, {"shop." + names[0], "com.example." + names[1]}}[i-1]
		definition["doc"], definition["custom"] = "A \"doc\"\t\x1f<", object{"list": []any{1, 2.5e-7, nil}}
	}
	result := generated{json: definition, name: strings.TrimPrefix(space+"."+name, ".")}
	switch kind {
	case "enum":
		definition["symbols"] = []string{"W", "X", "Y", "Z"}[g.choose(place+"first", 2) : 2+g.choose(place+"last", 3)]
		if result.example = "X"; g.choose(place+"fallback", 3) == 0 {
			definition["default"] = "X"
		}
	case "fixed":
		size := 1 + g.choose(place+"size", 2)
		definition["size"], result.example = size, strings.Repeat("x", size)
	}
	g.defined = append(g.defined, generated{result.name, result.name, result.example})
	if kind == "record" {
		definition["fields"] = g.fields(place, space, depth)
	}
	return result
}

func (g *generator) fields(parent, space string, depth int) []any {
	fields := []any{}
	for i := range 4 {
		place := fmt.Sprint(parent, "f", i)
		if g.choose(place+"present", 3) == 0 {
			continue
		}
		names, which := []string{fmt.Sprint("a", i), fmt.Sprint("b", i)}, g.choose(place+"field", 2)
		fieldType := g.schema(place, space, depth+1, false)
		field := object{"name": names[which], "type": fieldType.json}
		if fieldType.example != nil && g.choose(place+"default", 2) == 0 {
			field["default"] = fieldType.example
		}
		if g.choose(place+"alias", 2) == 0 {
			field["aliases"], field["custom"], field["doc"] = []string{names[1-which]}, true, "text"
			field["order"] = []string{"ascending", "descending"}[which]
		}
		fields = append(fields, field)
	}
	return fields
}
