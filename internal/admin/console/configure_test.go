package console

import "net/http"

// shortensRetention expects the topic orders to have a retention of seven days.
func (p *browser) shortensRetention() {
	post := func(status int, fields ...string) string {
		return p.post(status, "/topic/config", append([]string{"name", "orders", "key", "retention.ms"}, fields...)...)
	}
	p.wantText(post(http.StatusBadRequest, "value", "6M"), "minutes or months")
	p.wantText(post(http.StatusBadRequest, "value", "6d", "typed", "order"), "nothing was changed")
	p.wantText(post(http.StatusConflict, "value", "6d"), "retention.ms changes from 7 days to 6 days")
	p.wantText(post(http.StatusOK, "value", "6d", "typed", "orders"), "retention.ms 518400000 6 days topic")
	p.wantText(post(http.StatusOK, "value", "8d"), "retention.ms 691200000 8 days topic")
	p.wantText(post(http.StatusConflict, "default", "1"), "retention.ms changes from 8 days to 7 days")
}
