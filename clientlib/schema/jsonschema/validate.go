package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	lib "github.com/santhosh-tekuri/jsonschema/v6"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

// maxExplained is the highest estimated validation cost for which the error names the invalid field. Detailed errors
// need memory for every node that fails.
const maxExplained = 50_000

func (s *parsed) Validate(payload []byte, _ []int) error {
	tree, err := jsontree.Parse(payload, false)
	if err != nil {
		return err
	}
	return s.validate(tree)
}

// parseValid parses and validates a value to encode.
func (s *parsed) parseValid(text []byte) (*jsontree.Value, error) {
	tree, err := jsontree.ParseValue(text)
	if err != nil {
		return nil, err
	}
	return tree, s.validate(tree)
}

func (s *parsed) validate(tree *jsontree.Value) (err error) {
	defer walk.Recover(&err)
	c, err := s.compiled()
	if err != nil {
		return err
	}
	if c.invalid != nil {
		return c.invalid
	}
	e := estimate{compiled: c}
	cost := e.cost(c.root, tree, 0)
	if e.Err != nil {
		return e.Err
	}
	value, err := toNative(tree)
	switch {
	case err != nil:
		return err
	case cost <= maxExplained:
		return explain(c.root.Validate(value), "field")
	case c.negated.Validate(value) == nil:
		return errors.New("the value does not match the JSON Schema, and is too large to locate the field")
	}
	return nil
}

// explain reduces a tree of validation errors to the causes at the deepest location.
func explain(err error, noun string) error {
	root, ok := errors.AsType[*lib.ValidationError](err)
	if !ok {
		return err
	}
	causes := leaves(nil, root)
	location := slices.MinFunc(causes, func(a, b *lib.ValidationError) int {
		return cmp.Or(len(b.InstanceLocation)-len(a.InstanceLocation),
			slices.Compare(a.InstanceLocation, b.InstanceLocation))
	}).InstanceLocation
	var reasons []string
	for _, cause := range causes {
		if len(reasons) < 3 && slices.Equal(cause.InstanceLocation, location) {
			reasons = append(reasons,
				withoutBase(cause.ErrorKind.LocalizedString(message.NewPrinter(language.English))))
		}
	}
	reason := strings.Join(slices.Compact(reasons), "; ")
	if len(location) == 0 {
		return errors.New(reason)
	}
	return fmt.Errorf("%s %.200q: %s", noun, strings.Join(location, "."), reason)
}

func leaves(found []*lib.ValidationError, err *lib.ValidationError) []*lib.ValidationError {
	if len(err.Causes) == 0 {
		return append(found, err)
	}
	for _, cause := range err.Causes {
		found = leaves(found, cause)
	}
	return found
}
