package console

import (
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"odradek/internal/admin/validate"
)

// Other tools can store names that the console's forms and the CLI would not create, such as "alice ". The functions in
// this file keep such a name distinct from the name that it resembles.

// hasSurroundingSpace reports whether a name has leading or trailing whitespace, which the CLI removes.
func hasSurroundingSpace(name string) bool { return name != strings.TrimSpace(name) }

func unprintable(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }

// quoteIfAmbiguous quotes a name or a principal that has whitespace or unprintable characters that a page would hide.
func quoteIfAmbiguous(name string) string {
	if hasSurroundingSpace(name) || strings.Contains(name, ": ") || strings.ContainsFunc(name, unprintable) {
		return strconv.Quote(name)
	}
	return name
}

// encodedField is a form field whose value is a URL query with further fields.
const encodedField = "encoded"

// hiddenField returns an input whose value reaches the console unchanged. Browsers rewrite line breaks, NUL and invalid
// UTF-8 in a value.
func hiddenField(name, value string) template.HTML {
	if strings.ContainsFunc(value, unprintable) {
		name, value = encodedField, url.Values{name: {value}}.Encode()
	}
	return template.HTML(fmt.Sprintf(`<input type="hidden" name="%s" value="%s">`,
		template.HTMLEscapeString(name), template.HTMLEscapeString(value)))
}

// decodeFields adds the fields that hiddenField has encoded to a form.
func decodeFields(form url.Values) error {
	for _, query := range form[encodedField] {
		fields, err := url.ParseQuery(query)
		if err != nil {
			return err
		}
		for name, values := range fields { // any order: url.Values has none
			form[name] = append(form[name], values...)
		}
	}
	return nil
}

// commentIfAmbiguous returns the command or, if ambiguous is set, a shell comment instead, because the CLI would apply
// the command to a different name.
func (c command) commentIfAmbiguous(ambiguous bool) command {
	if !ambiguous || c.comment {
		return c
	}
	return comment("no equivalent, because the CLI would read a different name: "+c.name,
		slices.Concat(c.args, c.flags)...)
}

// groupArgument returns the argument that the CLI parses as exactly this group.
func groupArgument(group string) string {
	if validate.LooksLikeList(group) || strings.HasPrefix(group, groupPrefix) {
		return groupPrefix + group
	}
	return group
}
