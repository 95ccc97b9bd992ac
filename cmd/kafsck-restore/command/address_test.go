package command

import "testing"

func TestAnAddressMayHaveAnyListenerName(t *testing.T) {
	for typed, want := range map[string]string{
		"kafka-1:9092":                    "kafka-1:9092",
		"SASL_SSL://kafka-1:9092":         "kafka-1:9092",
		"INTERNAL2://kafka-1:9092":        "kafka-1:9092",
		"REPLICATION-9091://kafka-1:9091": "kafka-1:9091",
		"zone.a://[::1]:9092":             "[::1]:9092",
		"INTERNAL2://kafka-1":             "",
		"https://me:secret@kafka-1:9092":  "",
	} {
		o := options{bootstrap: []string{typed}}
		err := o.checkAddresses()
		if isRefused := err != nil; isRefused != (want == "") || (!isRefused && o.bootstrap[0] != want) {
			t.Errorf("%s gives %s and the error %v, want %q", typed, o.bootstrap[0], err, want)
		}
	}
}
