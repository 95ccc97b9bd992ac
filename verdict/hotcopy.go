package verdict

import (
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// HotCopy says which brokers were copied while they ran, or returns "".
func HotCopy(copies []model.HotCopy) string {
	if len(copies) == 0 {
		return ""
	}
	var brokers []model.BrokerRef
	from, to := copies[0].FromMs, copies[0].ToMs
	was, were, evidence := " was", " were", ""
	for _, h := range copies {
		if !h.Proved && evidence == "" {
			was, were = " appears to have been", " appear to have been"
			evidence = " Evidence for broker " + h.Broker.Name + ": " + h.Why + "."
		}
		brokers = Union(brokers, h.Broker)
		from, to = min(from, h.FromMs), max(to, h.ToMs)
	}
	var names []string
	for _, b := range brokers {
		names = append(names, b.Name)
	}
	who := "Broker " + names[0] + was
	if len(names) > 1 {
		who = "Brokers " + words.Some(names, 8) + were
	}
	window := ""
	if from > 0 && to >= from {
		window = " (" + words.Period(from, to) + ")"
	}
	return who + " copied while running" + window + ". Records written during the copy were not compared." + evidence
}
