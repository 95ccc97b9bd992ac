package incident

import "kafsck/internal/words"

// idList formats ids as Kafka's tools do: "[1, 2]".
func idList(ids []int32) string { return "[" + words.Join(ids, ", ") + "]" }

// brokerList formats broker ids or names: "broker 1", "brokers 1 and 2".
func brokerList[T any](names []T) string {
	return words.Plural(len(names), "broker ", "brokers ") + words.List(words.Each(names))
}
