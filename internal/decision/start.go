package decision

// Answer says whether a node may start. The values appear in JSON.
type Answer string

// The answers.
const (
	MayStart     Answer = "start"
	OnConditions Answer = "start-on-conditions"
	StayStopped  Answer = "stay-stopped"
)

// Start is the decision on one node.
type Start struct {
	// Node is nil if the inputs do not show the node's id.
	Node   *int32 `json:"node"`
	Answer Answer `json:"answer"`
	// Reasons are empty unless the node has to stay stopped, and Conditions unless it may start on conditions.
	Reasons    []Reason    `json:"reasons"`
	Conditions []Condition `json:"conditions"`
}

// Reason stands for all obstacles of one kind, with the same finding.
type Reason struct {
	Kind Obstacle `json:"kind"`
	// Code is that of the finding, or "".
	Code       string   `json:"code,omitempty"`
	Partitions []string `json:"partitions,omitempty"`
}
