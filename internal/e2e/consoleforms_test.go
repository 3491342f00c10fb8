package e2e

import (
	"encoding/json"
	"fmt"
)

// markup is an HTML injection payload. If a page did not escape it, it would create elements or break out of an
// attribute or a text area.
const markup = `"'></textarea><img src=x onerror=alert(1)>`

// submit fills in the form that has a button with the given text or label, and presses that button. fields holds
// alternating names and values. For checkboxes, it selects the one with the given value.
func (h *keyboardBrowser) submit(button string, fields ...string) {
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

// expectPageText checks that the page contains the texts, that no user input was interpreted as HTML, and that the page
// fits the screen.
func (h *keyboardBrowser) expectPageText(name string, texts ...string) {
	h.t.Helper()
	for _, text := range texts {
		quoted, err := json.Marshal(text)
		h.must(err)
		h.expectTrue(fmt.Sprintf(`document.body.innerText.replace(/\s+/g, " ").includes(%s)`, quoted))
	}
	h.expectTrue(`document.querySelector("img, [onerror], body script") === null`)
	h.checkLayout(name)
}

// expectTrue fails the test unless a JavaScript expression is true on the current page. It does not wait.
func (h *keyboardBrowser) expectTrue(expression string) {
	h.t.Helper()
	result, err := h.Eval(h.ctx, expression)
	if h.must(err); result != "true" {
		h.must(fmt.Errorf("%s is %s", expression, result))
	}
}
