package clusterstate_test

import (
	"testing"

	"kafsck/broker/clusterstate"
)

func TestIsRepartition(t *testing.T) {
	for topic, want := range map[string]bool{
		"app-counts-repartition": true,
		"app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic": true,
		"app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic":     true,
		"app-orders-subscription-registration-topic":                    true,
		"app-orders-subscription-response-topic":                        true,
		"app-orders-subscription-store-changelog":                       false,
		"subscription-topic":                                            false,
		"orders-repartition-plans":                                      false,
	} {
		if got := clusterstate.IsRepartition(topic); got != want {
			t.Errorf("%s: got %v, want %v", topic, got, want)
		}
	}
}
