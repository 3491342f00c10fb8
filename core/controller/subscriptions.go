package controller

import (
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
)

// checkSubscription validates the new configs of a client metrics subscription. requested is the number of resources
// in the request.
func checkSubscription(img *image.Image, before, after []config.Entry, requested int) *Problem {
	if _, code, err := config.ParseSubscription(after); err != nil {
		return problem(code, "%v", err)
	}
	creates := len(before) == 0 && len(after) > 0
	if creates && (requested > config.MaxSubscriptions ||
		len(img.Configured(image.ResourceClientMetrics))+requested > config.MaxSubscriptions) {
		return problem(errcode.PolicyViolation, "a cluster can have at most %d client metrics subscriptions: delete "+
			"some, or combine them with match patterns", config.MaxSubscriptions)
	}
	return nil
}
