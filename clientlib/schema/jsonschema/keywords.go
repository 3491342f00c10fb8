package jsonschema

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib/schema/internal/walk"
)

// keywordCheck compares the keywords of one part of the reader with one part of the writer.
type keywordCheck struct {
	*comparison
	r, w   *part
	writer *node // the whole schema to which w belongs
	at     *walk.Path
	found  walk.Findings
}

func (k *keywordCheck) report(rule, keyword, format string, args ...any) {
	k.found.Add(walk.Found(rule, k.at.Child(keyword), format, args...))
}

func (c *comparison) keywords(p pair, w *part, at *walk.Path) walk.Findings {
	k := keywordCheck{comparison: c, r: p.reader, w: w, writer: p.writer, at: at}
	if !c.Spend(1 + len(w.values)) {
		return nil
	}
	if missing := p.types &^ k.r.types; missing != 0 {
		k.report("TYPE_NARROWED", "type", "the writer allows the type %s, but the reader does not", missing)
		return k.found
	}
	k.values(p.types)
	if p.types&(typeInteger|typeFraction) != 0 {
		k.numbers(p.types)
	}
	if p.types&typeString != 0 {
		k.counts("Length", k.r.MinLength, k.r.MaxLength, w.MinLength, w.MaxLength)
		if k.r.Pattern != nil && (w.Pattern == nil || w.Pattern.String() != k.r.Pattern.String()) {
			k.report("PATTERN_CHANGED", "pattern", "the reader requires the pattern %q, but the writer does not",
				k.r.Pattern)
		}
	}
	if p.types&typeArray != 0 {
		k.arrays()
	}
	if p.types&typeObject != 0 {
		k.objects()
	}
	k.conditions()
	return k.found
}

func (k *keywordCheck) values(types typeSet) {
	if k.r.values == nil || types == typeNull {
		return
	}
	if k.w.values == nil {
		k.report("ENUM_ADDED", "enum", "the reader allows only specific values, but the writer has no enum or const")
	}
	var missing []string
	for key, value := range k.w.values {
		if _, ok := k.r.values[key]; !ok && types&typeOf(value) != 0 {
			missing = append(missing, key)
		}
	}
	if slices.Sort(missing); missing != nil {
		k.report("ENUM_ARRAY_NARROWED", "enum", "the reader does not allow the writer's values %s", missing)
	}
}

// bound is a minimum or maximum. Its direction is 1 if a larger value is stricter, and -1 otherwise.
type bound struct {
	value     *big.Rat
	exclusive bool
	direction int
}

func strictest(inclusive, exclusive *big.Rat, direction int) bound {
	a, b := bound{inclusive, false, direction}, bound{exclusive, true, direction}
	if b.stricterThan(a) {
		return b
	}
	return a
}

func (b bound) stricterThan(other bound) bool {
	if b.value == nil || other.value == nil {
		return b.value != nil
	}
	order := b.value.Cmp(other.value) * b.direction
	return order > 0 || order == 0 && b.exclusive && !other.exclusive
}

func (b bound) String() string {
	switch {
	case b.value == nil:
		return "not set"
	case b.exclusive:
		return formatNumber(b.value) + " (exclusive)"
	}
	return formatNumber(b.value)
}

func (k *keywordCheck) bound(rule, keyword string, read, written bound) {
	if read.stricterThan(written) {
		k.report(rule, keyword, "%s is %s in the reader and %s in the writer", keyword, read, written)
	}
}

func (k *keywordCheck) numbers(types typeSet) {
	r, w := k.r, k.w
	k.bound("MINIMUM_INCREASED", "minimum",
		strictest(r.Minimum, r.ExclusiveMinimum, 1), strictest(w.Minimum, w.ExclusiveMinimum, 1))
	k.bound("MAXIMUM_DECREASED", "maximum",
		strictest(r.Maximum, r.ExclusiveMaximum, -1), strictest(w.Maximum, w.ExclusiveMaximum, -1))
	step := w.MultipleOf
	if step == nil && types&typeFraction == 0 {
		step = big.NewRat(1, 1)
	}
	if r.MultipleOf != nil && (step == nil || !new(big.Rat).Quo(step, r.MultipleOf).IsInt()) {
		k.report("MULTIPLE_OF_CHANGED", "multipleOf",
			"the reader's multipleOf %s does not divide the writer's, which is %s",
			bound{value: r.MultipleOf}, bound{value: w.MultipleOf})
	}
}

// counts compares a pair of keywords such as minItems and maxItems.
func (k *keywordCheck) counts(noun string, readMin, readMax, writtenMin, writtenMax *int) {
	count := func(limit *int, direction int) bound {
		if limit == nil {
			return bound{}
		}
		return bound{value: big.NewRat(int64(*limit), 1), direction: direction}
	}
	if readMin != nil && *readMin > 0 {
		k.bound("MIN_"+strings.ToUpper(noun)+"_INCREASED", "min"+noun, count(readMin, 1), count(writtenMin, 1))
	}
	if readMax != nil {
		k.bound("MAX_"+strings.ToUpper(noun)+"_DECREASED", "max"+noun, count(readMax, -1), count(writtenMax, -1))
	}
}

func (k *keywordCheck) arrays() {
	r, w := k.r, k.w
	k.counts("Items", r.MinItems, r.MaxItems, w.MinItems, w.MaxItems)
	if r.UniqueItems && !w.UniqueItems {
		k.report("UNIQUE_ITEMS_ADDED", "uniqueItems", "the reader requires unique items, but the writer does not")
	}
	readPrefix, readRest := itemsOf(r.node)
	writtenPrefix, writtenRest := itemsOf(w.node)
	if readRest == nil && r.AdditionalItems == nil {
		readRest = r.UnevaluatedItems
	}
	if writtenRest == nil && w.AdditionalItems == nil {
		writtenRest = w.UnevaluatedItems
	}
	last := max(len(readPrefix), len(writtenPrefix))
	for i := 0; i <= last && (w.MaxItems == nil || i < *w.MaxItems) && k.Spend(1); i++ {
		at := k.at.Child("items")
		if i < last {
			at = at.Child(strconv.Itoa(i))
		}
		k.found.Add(k.accepts(itemAt(readPrefix, readRest, i), itemAt(writtenPrefix, writtenRest, i), at))
	}
	if r.Contains == nil {
		return
	}
	if w.Contains == nil || r.MaxContains != nil && !k.equivalent(r.Contains, w.Contains) {
		k.report("CONTAINS_CHANGED", "contains", "the reader's contains has no counterpart in the writer")
		return
	}
	k.found.Add(k.accepts(r.Contains, w.Contains, k.at.Child("contains")))
	k.counts("Contains", cmp.Or(r.MinContains, new(1)), r.MaxContains, cmp.Or(w.MinContains, new(1)), w.MaxContains)
}

func (k *keywordCheck) equivalent(a, b *node) bool {
	return k.accepts(a, b, k.at) == nil && k.accepts(b, a, k.at) == nil
}

func (k *keywordCheck) conditions() {
	r, w := k.r, k.w
	if r.Not != nil && k.accepts(cmp.Or(w.Not, nothing), r.Not, k.at) != nil {
		k.report("NOT_TYPE_EXTENDED", "not", `the reader's "not" excludes values that the writer allows`)
	}
	if r.Then == nil && r.Else == nil {
		return
	}
	if w.If == nil || !k.equivalent(r.If, w.If) {
		k.report("CONDITION_CHANGED", "if", `the reader's "if" has no equivalent in the writer`)
		return
	}
	k.found.Add(k.accepts(r.Then, w.Then, k.at.Child("then")))
	k.found.Add(k.accepts(r.Else, w.Else, k.at.Child("else")))
}
