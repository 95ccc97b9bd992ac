package parse

import "strings"

// Topic returns the topic of a partition's name, such as "orders" for "orders-3". It is "" for a name without a hyphen.
func Topic(partition string) string {
	return partition[:max(strings.LastIndexByte(partition, '-'), 0)]
}
