package e2e

import (
	"encoding/json"
	"fmt"
)

// markup would create elements, or leave an attribute or a text area, if a page did not escape it.
const markup = `"'></textarea><img src=x onerror=alert(1)>`

// submit fills in the form that has a button with the given text or label, and presses that button. fields are names
// and values. A value selects the checkbox that has it.
func (h *keyboard) submit(button string, fields ...string) {
	h.t.Helper()
	arguments, err := json.Marshal(append([]string{button}, fields...))
	h.must(err)
	h.must(h.Navigate(h.ctx, func() error {
		_, err := h.Eval(h.ctx, `((text, ...fields) => {
			const button = [...document.querySelectorAll("main button")]
				.find((b) => b.textContent === text || b.ariaLabel === text);
			button.closest("details")?.setAttribute("open", "");
			for (let i = 0; i < fields.length; i += 2) {
				const inputs = [...button.form.querySelectorAll("[name='" + fields[i] + "']")];
				if (inputs[0].type === "checkbox") inputs.find((box) => box.value === fields[i + 1]).checked = true;
				else inputs[0].value = fields[i + 1];
			}
			if (!button.form.checkValidity()) throw new Error("the form of " + text + " is incomplete");
			button.click();
		})(...`+string(arguments)+`)`)
		return err
	}))
}

// shows checks that the page has the texts, that no user text has become an element, and that the page fits the screen.
func (h *keyboard) shows(name string, texts ...string) {
	h.t.Helper()
	for _, text := range texts {
		quoted, err := json.Marshal(text)
		h.must(err)
		h.holds(fmt.Sprintf(`document.body.innerText.replace(/\s+/g, " ").includes(%s)`, quoted))
	}
	h.holds(`document.querySelector("img, [onerror], body script") === null`)
	h.checkLayout(name)
}

// holds fails at once unless an expression is true on the page that has loaded.
func (h *keyboard) holds(expression string) {
	h.t.Helper()
	result, err := h.Eval(h.ctx, expression)
	if h.must(err); result != "true" {
		h.must(fmt.Errorf("%s is %s", expression, result))
	}
}
