package controller

import (
	"testing"

	"odradek/core/config"
	"odradek/core/image"
)

// A Kafka broker that registers again would use another minimum than the controller.
func TestMinInsyncOfUnregisteredBrokerIsRemoved(t *testing.T) {
	value := "3"
	img := replay(t, brokers(t, 1), []image.Record{
		&image.ConfigRecord{ResourceType: image.ResourceBroker, ResourceName: "9", Name: config.MinInsync,
			Value: &value},
		&image.FeatureLevelRecord{Name: image.EligibleLeaders, Level: 1}})
	img = replay(t, img, state(t).UniteMinInsync(img))
	if left := img.Config(image.ResourceBroker, "9"); len(left) > 0 {
		t.Errorf("broker 9 keeps %v", left)
	}
}
