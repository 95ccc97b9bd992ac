package incident

import (
	"math"
	"strings"

	"kafsck/broker"
	"kafsck/check"
	"kafsck/internal/kafkacmd"
	"kafsck/kraft"
)

const uncleanEnable = "unclean.leader.election.enable"

// isTrue parses a boolean setting as Kafka's ConfigDef does.
func isTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

// uncleanSetting is what the last active controller applies to a topic: the metadata, else its
// own properties file (ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic).
func (w *leaderPrediction) uncleanSetting(m *kraft.Log, topic string) UncleanSetting {
	// metadata.version only bounds the release from below, so it cannot rule the setting out.
	if w.opt.VersionGiven && !kafkacmd.KRaftUnclean.In(w.version) {
		return UncleanSetting{}
	}
	controller := int32(-1)
	if n := len(m.Leaders); n > 0 {
		controller = m.Leaders[n-1].LeaderID
	}
	if value, source, ok := m.Effective(math.MaxInt64, topic, controller, uncleanEnable); ok {
		return UncleanSetting{Enabled: isTrue(value), Source: source}
	}
	static := w.inc.opt.ServerProperties
	if enabled := isTrue(static[uncleanEnable]); enabled || strings.Contains(static["process.roles"], "controller") {
		return UncleanSetting{Enabled: enabled, Source: "--server-properties"}
	}
	return UncleanSetting{Unknown: true} // a broker's file says nothing about the controller
}

// voterIDs are the ids of the metadata quorum, as far as the inputs name them.
func (cl *Cluster) voterIDs() []int32 { return check.Voters(cl.quorumNodes(), cl.Metadata) }

// mayIgnoreUnclean reports whether the metadata.version allows controllers older than 3.9, which
// do not obey unclean.leader.election.enable.
func (cl *Cluster) mayIgnoreUnclean() bool {
	v, _ := cl.ReleaseFor(broker.Latest, false)
	return !kafkacmd.KRaftUnclean.In(v)
}
