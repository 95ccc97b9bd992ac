package incident

// Ref names a partition before it is judged.
type Ref struct {
	Name    string // "t-0"
	Topic   string
	Number  int32
	TopicID string // Kafka's text form, "" unknown
	Cluster *Cluster
	// Brokers have a directory of it among the inputs, in the order of Cluster.Brokers.
	Brokers []BrokerRef
}

func (g *partitionDirs) ref() Ref {
	r := Ref{Name: g.name, Topic: g.topic, Number: g.number, Cluster: g.cluster}
	if !g.id.IsZero() {
		r.TopicID = g.id.String()
	}
	for _, m := range g.dirs {
		b := g.cluster.brokerRefs[m.broker]
		if n := len(r.Brokers); n == 0 || r.Brokers[n-1] != b {
			r.Brokers = append(r.Brokers, b)
		}
	}
	return r
}
