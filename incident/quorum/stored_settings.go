package quorum

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/kafkacmd"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// refusedProperties finds a value in a node's server.properties that a release refuses. As for topics, a guessed
// release counts only together with the oldest possible one.
func refusedProperties(cl *model.Cluster, b *logdir.Broker, v broker.Version, named bool) obstacle {
	f, file := settingsOf(cl, b)
	for _, key := range lists.SortedKeys(f) {
		want := clusterstate.BrokerRefusal(v, f, key)
		if want != "" && !f.IsVariable(key) && (named || clusterstate.BrokerRefusal(cl.OldestRelease(), f, key) != "") {
			return obstacle{file: file, certain: true, why: fmt.Sprintf("it has %s=%s, but Kafka %s exits unless that is %s", key, f[key], v, want),
				advice: "Correct " + key + " in the configuration, and leave the log directories as they are."}
		}
	}
	return obstacle{}
}

// refusedSettings finds the settings of topics that a release refuses. A starting broker parses those of every
// topic in the cluster, also if it has no replica of it (LogManager.fetchTopicConfigOverrides).
//
// Unless the release was named, it is a guess. A value then counts only if the oldest possible release refuses it too.
func refusedSettings(cl *model.Cluster, v broker.Version, named bool) obstacle {
	if cl.State == nil {
		return obstacle{}
	}
	oldest := cl.OldestRelease()
	refused := slices.DeleteFunc(cl.State.SettingsAt(clusterstate.Now), func(c kraft.ConfigChange) bool {
		// A bundle has an asterisk in place of a value that could be a secret.
		return c.ResourceType != kraft.ResourceTopic || *c.Value == "*" || clusterstate.Refusal(v, c.Name, *c.Value) == "" ||
			!named && clusterstate.Refusal(oldest, c.Name, *c.Value) == "" ||
			!slices.ContainsFunc(cl.State.TopicByName(c.ResourceName), func(t *kraft.Topic) bool { return t.RemovedAt < 0 })
	})
	if len(refused) == 0 {
		return obstacle{}
	}
	first, others := refused[0], []string{}
	for _, c := range refused[1:] {
		others = append(others, c.Name+" of "+c.ResourceName)
	}
	running := oldest
	if cl.StateFromZooKeeper() { // its nodes show a range of releases, of which the later ones have no --zookeeper
		running = cl.ZooKeeper.Newest
	}
	command := kafkacmd.Alter(running, "topics", first.ResourceName, "--delete-config", first.Name)
	if value, keep := clusterstate.Fit(v, first.Name, *first.Value); keep {
		command = kafkacmd.SetTopic(running, first.ResourceName, first.Name+"="+value)
	}
	file := cl.State.Source.FileOf(first.Offset)
	if !cl.StateFromZooKeeper() && len(cl.MetadataCopies) > 0 {
		file = longestCopy(cl)
	}
	return obstacle{file: file, certain: true,
		why: fmt.Sprintf("topic %s has %s=%s, but every broker of Kafka %s exits unless that is %s%s", first.ResourceName, first.Name, *first.Value, v,
			clusterstate.Refusal(v, first.Name, *first.Value), words.Prefixed("; likewise ", words.Some(others, 3))),
		advice: "Start the release that the cluster ran before, and change " + words.Plural(len(refused), "the setting", "each setting") + " there with `" + visible.Command(cl.Secured(command)...) + "` before you upgrade."}
}

// remoteStorageOff finds a topic with remote storage on a ZooKeeper broker that has it off. Such a broker applies the
// settings of all topics during its start (LogManager.updateTopicConfig, since 3.6).
func remoteStorageOff(cl *model.Cluster, b *logdir.Broker, v broker.Version) obstacle {
	const key = "remote.log.storage.system.enable"
	f, file := settingsOf(cl, b)
	if !cl.StateFromZooKeeper() || v.Before(3, 6) || f == nil {
		return obstacle{}
	}
	for _, c := range cl.State.SettingsAt(clusterstate.Now) {
		tiered := c.Name == clusterstate.RemoteStorageEnable && strings.EqualFold(*c.Value, "true")
		if tiered && !f.IsVariable(key) && !strings.EqualFold(f.Get(key), "true") {
			return obstacle{file: file, certain: true, why: "topic " + c.ResourceName + " has remote.storage.enable=true, but this broker has remote storage off",
				advice: "Set " + key + "=true, with the settings of its plugin. Do not delete the topic, as Kafka's message advises, unless you no longer need its records."}
		}
	}
	return obstacle{}
}
