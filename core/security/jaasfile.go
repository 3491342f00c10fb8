package security

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// JaasSection is one named entry of a JAAS file, such as KafkaServer.
type JaasSection struct {
	Name string
	// Modules is its content, in the form of a sasl.jaas.config value.
	Modules Secret
}

// SplitJaasFile returns the sections of a JAAS file. It does not parse their login modules, because
// a file can have sections for other programs.
func SplitJaasFile(text string) (sections []JaasSection, err error) {
	tokens, err := jaasTokens(text)
	if err != nil {
		return nil, err
	}
	jaasEscapes := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "\t", `\t`)
	for len(tokens) > 0 {
		end := slices.IndexFunc(tokens, func(t jaasToken) bool { return t.is("}") })
		if len(tokens) < 2 || !tokens[1].is("{") || end < 2 {
			return nil, fmt.Errorf("section %d does not have the form NAME { MODULE … }", len(sections)+1)
		}
		words := make([]string, 0, end)
		for _, t := range tokens[2:end] {
			if t.quoted {
				t.text = `"` + jaasEscapes.Replace(t.text) + `"`
			}
			words = append(words, t.text)
		}
		sections = append(sections, JaasSection{tokens[0].text, Secret(strings.Join(words, " "))})
		if len(sections) > modulesMax {
			return nil, fmt.Errorf("the file has more than %d sections", modulesMax)
		}
		if tokens = tokens[end+1:]; len(tokens) > 0 && tokens[0].is(";") {
			tokens = tokens[1:]
		}
	}
	if sections == nil {
		return nil, errors.New("the file is empty")
	}
	return sections, nil
}

// InvalidJaasLine returns the line of the first name or value of a JAAS file that is not valid UTF-8, or 0.
func InvalidJaasLine(text string) int {
	text = strings.TrimRightFunc(text, unicode.IsSpace)
	tokens, _ := jaasTokens(text) // SplitJaasFile reports the error.
	for _, t := range tokens {
		if !utf8.ValidString(t.text) {
			return 1 + strings.Count(text[:len(text)-t.rest], "\n")
		}
	}
	return 0
}
