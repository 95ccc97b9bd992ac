package main

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
)

// rareEvent is how many events there are for each one that mentions a refund or a chargeback.
const rareEvent = 50_000

var (
	customerNames = []string{"Anna Schmidt", "Carlos Ferreira", "Zoë Richards", "Wei Chen", "Frank Becker", "Priya Raman", "Jack Brown"}
	cities        = []string{"Berlin", "Frankfurt", "São Paulo", "Chicago", "Bangalore", "Manchester", "Auckland"}
	// Some notes have escapes or parts of the rare words, so that a search cannot rule out a batch too cheaply.
	notes = []string{
		"leave at the back door", "preferred customer", "no extra charge for delivery", "funded by a gift card", "call before arrival",
		`ring \"twice\"\nthen wait`, `caf\u00e9 on the corner`, "refer to the earlier order", "fragile, keep upright",
	}
)

// appendEvent appends the key, the value and the headers of a record whose value is a JSON object of about 400 bytes.
// Without a note, it picks one.
func appendEvent(b []byte, random *rand.Rand, note string) []byte {
	pick := func(list []string) string { return list[random.IntN(len(list))] }
	note = cmp.Or(note, pick(notes))
	if random.IntN(rareEvent) == 0 {
		note = fmt.Sprintf("see %s-%d", pick([]string{"refund", "chargeback"}), random.IntN(1e6))
	}
	value := fmt.Appendf(nil, `{"eventId":"%08x-%04x-%04x-%04x-%012x","status":"%s","createdAt":%d,`,
		random.Uint32(), random.IntN(1<<16), random.IntN(1<<16), random.IntN(1<<16), random.Int64N(1<<48), pick(statuses), 1700000000000+random.IntN(1e9))
	value = fmt.Appendf(value, `"customer":{"id":%d,"name":"%s","email":"user%d@example.com","city":"%s"},"items":[`,
		random.IntN(100_000), pick(customerNames), random.IntN(1e6), pick(cities))
	for i := range 2 + random.IntN(3) {
		if i > 0 {
			value = append(value, ',')
		}
		value = fmt.Appendf(value, `{"sku":"SKU-%05d","quantity":%d,"price":%d.%02d}`, random.IntN(1e5), 1+random.IntN(5), random.IntN(200), random.IntN(100))
	}
	value = fmt.Appendf(value, `],"total":%d.%02d,"currency":"EUR","note":"%s"}`, random.IntN(900), random.IntN(100), note)

	b = appendSized(b, fmt.Appendf(nil, "order-%d", random.IntN(1e7)))
	b = appendSized(b, value)
	b = binary.AppendVarint(b, 1)
	b = appendSized(b, []byte("trace"))
	return appendSized(b, fmt.Appendf(nil, "%016x", random.Uint64()))
}

func appendSized(b, content []byte) []byte {
	return append(binary.AppendVarint(b, int64(len(content))), content...)
}
