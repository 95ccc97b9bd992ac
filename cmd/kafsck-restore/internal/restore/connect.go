package restore

import (
	"regexp"

	"kafsck/cmd/kafsck-restore/internal/lostfile"
	"kafsck/internal/formats/receipt"
)

// Connect's topics can have any name, so their records are recognised by the name and the key together.
var (
	connectTopic = regexp.MustCompile(`(?i)(connect|mm2).*(config|status)`)
	// connectState matches the keys that the workers write by themselves. Old task settings or an old request to restart
	// would take effect again. Connectors' settings and source offsets are not derived, and are restored.
	connectState = regexp.MustCompile(`^(status-(connector|task|topic)-|task-|commit-|restart-connector-|session-key$)`)
	// mirrorState matches the topics in which MirrorMaker 2 keeps translating offsets.
	mirrorState = regexp.MustCompile(`^mm2-offset-syncs\..+\.internal$|\.checkpoints\.internal$`)
)

// leaveOutConnectState leaves out what Kafka Connect and MirrorMaker 2 derive again.
func (p *Partition) leaveOutConnectState() error {
	all := mirrorState.MatchString(p.topic.Live.Name)
	if !p.topic.Compacted || !all && !connectTopic.MatchString(p.topic.Live.Name) {
		return nil
	}
	for record, err := range p.Lost.Records() {
		if err != nil {
			return err
		}
		if all || connectState.Match(lostfile.KeyOf(record.Body)) {
			p.records.LeaveOut(record.Index, receipt.Reproduced)
		}
	}
	return nil
}
