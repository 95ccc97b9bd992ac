package incidentdir

// Settings are the dynamic settings that a topic or a broker had in the first evidence. The Header lists them in its
// field "settings", without those that may be secret.
type Settings struct {
	Owner
	Values map[string]string `json:"values"`
}

// Owner is a topic or a broker. The broker without a name stands for the defaults of all brokers.
type Owner struct {
	// Type is Kafka's ConfigResource.Type.
	Type int8   `json:"type"`
	Name string `json:"name"`
}

// The values of Owner.Type.
const (
	Topic  int8 = 2
	Broker int8 = 4
)
