package e2e

import (
	"fmt"

	"odradek/internal/testkit/need"
)

// checkMenu uses the navigation with the keyboard, on a phone and on a desktop.
func (h *keyboardBrowser) checkMenu(console string) {
	h.t.Helper()
	const visible = `document.querySelector("#menu").checkVisibility()`
	h.must(h.Emulate(h.ctx, 390, 844, false))
	h.must(h.Visit(h.ctx, console+"/topics"))
	h.expectTrue("!" + visible)
	h.tabTo("Menu")
	h.must(h.Press(h.ctx, "Enter"))
	h.must(h.Until(h.ctx, visible))
	h.must(h.Press(h.ctx, "Escape"))
	h.must(h.Until(h.ctx, "!"+visible))
	h.must(h.Press(h.ctx, "Enter"))
	h.tabTo("Groups")
	h.enter("billing")

	h.must(h.Emulate(h.ctx, 1280, 800, false))
	h.expectTrue(`document.querySelector("#menu [aria-current]").innerText == "Groups"`)
	h.expectTrue(`[...document.querySelectorAll("#menu a")].map((a) => a.getBoundingClientRect()).every((box) =>
		box.width > 0 && box.right <= document.querySelector("main").offsetLeft && box.bottom <= innerHeight)`)
	h.tabTo("Overview")
	h.enter("Throughput")
}

// checkCharts produces records until each of the overview's charts shows a positive value.
func (h *keyboardBrowser) checkCharts(count int, produce func()) {
	h.t.Helper()
	need.Eventually(h.t, "all charts have measurements", func() bool {
		produce()
		drawn, err := h.Eval(h.ctx, `[...document.querySelectorAll(".chart")].filter((c) =>
			parseFloat(c.querySelector(".legend b").innerText) > 0 &&
			c.querySelector(".trace").getAttribute("d")).length`)
		h.must(err)
		return drawn == fmt.Sprint(count)
	})
}
