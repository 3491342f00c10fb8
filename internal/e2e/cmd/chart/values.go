package chart

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	//go:embed cases/values.yaml
	valueCases []byte
	//go:embed cases/every-feature.yaml
	everyFeature string
)

// valueCase is an entry of cases/values.yaml.
type valueCase struct {
	Values, Error string
	Flags         []string
	Has, Lacks    []string
	Notes, Short  bool
}

// helm template omits NOTES.txt, and a dry run of Helm 3 needs a cluster. This template prints the notes on request.
const (
	notesTemplate = "templates/notes.yaml"
	notesText     = `{{ if .Capabilities.APIVersions.Has "notes" -}}
notes: {{ include (print .Template.BasePath "/NOTES.txt") . | quote }}
{{- end }}`
)

// checkValues renders each case, and compares the manifests or the error with its expectations.
func checkValues(ctx context.Context, h *helm, short bool) error {
	if err := os.WriteFile(filepath.Join(h.chart, notesTemplate), []byte(notesText), 0o644); err != nil {
		return err
	}
	defer os.Remove(filepath.Join(h.chart, notesTemplate))
	var cases []valueCase
	if err := yaml.Unmarshal(valueCases, &cases); err != nil {
		return err
	}
	cases = slices.DeleteFunc(cases, func(c valueCase) bool { return short && !c.Short })
	if err := inParallel(cases, 2, func(_ int, c *valueCase) error {
		if err := c.check(ctx, h); err != nil {
			return fmt.Errorf("with the values %s %s: %w", c.Values, c.Flags, err)
		}
		return nil
	}); err != nil {
		return err
	}
	fmt.Printf("%d sets of values are rendered as intended, or rejected with the expected error\n", len(cases))
	return nil
}

func (c *valueCase) check(ctx context.Context, h *helm) error {
	flags := c.Flags
	if c.Notes {
		flags = slices.Concat(flags, []string{"--api-versions", "notes", "--show-only", notesTemplate})
	}
	text, err := h.template(ctx, "prod", c.Values, flags...)
	if c.Error != "" && (err == nil || !strings.Contains(err.Error(), c.Error)) {
		return fmt.Errorf("expected an error with %q, got: %v", c.Error, err)
	} else if c.Error != "" {
		return nil
	} else if err != nil {
		return err
	}
	for _, want := range c.Has {
		if !strings.Contains(text, want) {
			return fmt.Errorf("the output lacks %s", want)
		}
	}
	for _, unwanted := range c.Lacks {
		if strings.Contains(text, unwanted) {
			return fmt.Errorf("the output contains %s", unwanted)
		}
	}
	return nil
}
