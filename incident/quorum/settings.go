package quorum

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/serverprops"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// MatchProperties finds the server.properties of each node: the only file with its id. One file beside
// one node is that node's whatever its id is, unless their roles differ. The controller's file is often
// given with a broker's disk, for unclean.leader.election.enable.
func MatchProperties(inc *model.Inputs, cl *model.Cluster) {
	cl.OwnProperties = map[*logdir.Broker]clusterstate.Properties{}
	for _, b := range cl.Brokers {
		own := lists.Without(cl.Properties, func(f clusterstate.Properties) bool { return !b.IDKnown || f.NodeID() != b.ID })
		alone := !slices.ContainsFunc(inc.Case.Brokers, func(o *logdir.Broker) bool { return o.String() != b.String() })
		if len(own) == 0 && alone && len(cl.Properties) == 1 {
			f := serverprops.Settings(cl.Properties[0].Values)
			if !(f.Only(serverprops.Controller) && b.HasPartitions() || f.Only(serverprops.Broker) && cl.IsDedicatedController(b)) {
				own = cl.Properties
			}
		}
		if len(own) == 1 {
			cl.OwnProperties[b] = own[0]
		}
	}
}

// settingsOf returns a node's server.properties and its name. The settings are nil if it was not given.
func settingsOf(cl *model.Cluster, b *logdir.Broker) (f serverprops.Settings, file string) {
	own := cl.OwnProperties[b.Dirs[0].Broker] // with --one-broker, b itself is not in the map
	return own.Values, own.File
}

// UnusedDefaults names the defaults for topics whose value is a variable.
func UnusedDefaults(inc *model.Inputs) (out []logdir.PathError) {
	for _, f := range model.StaticProperties(inc.Options) {
		out = append(out, variables(f.Values, f.File, false)...)
	}
	return out
}

// UnusedTimings names the timing settings whose value is a variable. Kafka's defaults take their place.
func UnusedTimings(inc *model.Inputs) (notes []logdir.Note) {
	for _, f := range model.StaticProperties(inc.Options) {
		if keys := lists.Filter(serverprops.Settings(f.Values).Variables(), serverprops.IsTiming); len(keys) > 0 {
			notes = append(notes, logdir.Note{Kind: logdir.NoteSettings, Paths: []string{f.File},
				Text: fmt.Sprintf("Kafka's default was assumed for %s in %q, because only the node can resolve a variable", words.List(keys), f.File)})
		}
	}
	return notes
}

// UnusedSettings names the variables among the settings that decide whether a node starts.
func UnusedSettings(cl *model.Cluster, b *logdir.Broker) []logdir.PathError {
	f, file := settingsOf(cl, b)
	return variables(f, file, true)
}

func variables(f serverprops.Settings, file string, ofNode bool) (out []logdir.PathError) {
	for _, key := range f.Variables() {
		if serverprops.DescribesNode(key) == ofNode && !serverprops.IsTiming(key) {
			out = append(out, logdir.PathError{Path: file, Err: fmt.Errorf("%s=%s was ignored, because only the node can resolve the variable; put its value into a copy of the file", key, f[key])})
		}
	}
	return out
}

// checkedSettings says which settings were compared with a node's directories, and which could not be.
func checkedSettings(cl *model.Cluster, b *logdir.Broker) *model.SettingsCheck {
	f, file := settingsOf(cl, b)
	switch {
	case len(cl.Properties) == 0:
		return nil
	case f == nil:
		return &model.SettingsCheck{NotCompared: []string{"all settings, because no single file has node.id=" + b.String()}}
	}
	out := &model.SettingsCheck{File: file}
	note := func(key string, set bool, lacks string) {
		switch {
		case f.IsVariable(key):
			out.NotCompared = append(out.NotCompared, key+" (a variable)")
		case !set:
			out.NotCompared = append(out.NotCompared, key+" (not set)")
		case lacks != "":
			out.NotCompared = append(out.NotCompared, key+" ("+lacks+")")
		default:
			out.Compared = append(out.Compared, key)
		}
	}
	zooKeeper := f.UsesZooKeeper() || model.UsesZooKeeper(b) && f[serverprops.Roles] == ""
	_, idKey := f.ID()
	note(words.If(idKey == serverprops.BrokerID || idKey == "" && zooKeeper, serverprops.BrokerID, serverprops.NodeID), idKey != "",
		words.When(storedID(b) == nil, "no meta.properties has an id"))
	dirs := locateDirs(f, b)
	out.DirsNotGiven = dirs.notGiven()
	note(serverprops.LogDirs, len(dirs.configured) > 0, dirs.notCompared())
	if !zooKeeper {
		note(serverprops.Roles, f[serverprops.Roles] != "", "")
		if !isDynamic(cl) {
			note(serverprops.Voters, f[serverprops.Voters]+f[serverprops.BootstrapServers] != "", words.When(len(storedVoters(cl)) == 0, "no metadata lists the voters"))
		} else if a, isVoter := addressesOf(cl)[b.ID]; isVoter {
			note("listeners", f["listeners"] != "" || a.configured, words.When(!a.configured, "the file does not show the controller's address"))
		}
	}
	return out
}

// settingsObstacles compares a node's server.properties with itself and with the directories, in the order
// of KafkaConfig.validateValues and KafkaRaftServer.initializeLogDirs.
func settingsObstacles(cl *model.Cluster, b *logdir.Broker, v broker.Version) []obstacle {
	f, file := settingsOf(cl, b)
	if f == nil {
		return nil
	}
	all := []obstacle{wrongID(cl, f, b), contradictorySettings(f), wrongMode(cl, f, b, v), locateDirs(f, b).obstacle(), wrongVoters(cl, f, v), wrongRoles(cl, f, b)}
	for i := range all {
		all[i].file = words.When(all[i].why != "", file)
	}
	return all
}

func contradictorySettings(f serverprops.Settings) obstacle {
	id, key := f.ID()
	other, both := f.Number(serverprops.BrokerID)
	voters := f.Voters()
	o := obstacle{certain: true, advice: "Correct the configuration, and leave the log directories as they are."}
	switch {
	case key == "" || f.UsesZooKeeper():
		return obstacle{}
	case both && other != id:
		o.why = fmt.Sprintf("it has node.id=%d and broker.id=%d, which must be equal", id, other)
	case f.HasRole(serverprops.Controller) && len(voters) > 0 && !slices.Contains(voters, id):
		o.why = fmt.Sprintf("process.roles makes node %d a controller, but controller.quorum.voters does not list it", id)
	case f.Only(serverprops.Broker) && slices.Contains(voters, id):
		o.why = fmt.Sprintf("controller.quorum.voters lists node %d, but process.roles makes it only a broker", id)
	default:
		return obstacle{}
	}
	return o
}

// storedID returns the first directory of a node whose meta.properties has an id, or nil.
func storedID(b *logdir.Broker) *logdir.LogDir {
	for _, d := range b.Dirs {
		if d.HasMeta() && d.Meta.HasNodeID {
			return d
		}
	}
	return nil
}

func wrongID(cl *model.Cluster, f serverprops.Settings, b *logdir.Broker) obstacle {
	id, key := f.ID()
	d := storedID(b)
	if key == "" || d == nil || d.Meta.NodeID == id {
		return obstacle{}
	}
	o := obstacle{certain: true, why: fmt.Sprintf("it has %s=%d, but %s has the id %d", key, id, d.MetaFile.Path, d.Meta.NodeID),
		advice: fmt.Sprintf("Set %s=%d in the configuration, unless another node runs with that id. In that case give node %d its own volume. Do not change meta.properties: under another id, the node takes its partitions out of service.", key, d.Meta.NodeID, id)}
	if edited, owner := RegisteredOwner(cl, b); edited != nil {
		o.advice = fmt.Sprintf("This disk is registered to broker %d. ", owner) + returnDisk(cl, b, edited, owner)
	}
	return o
}

// wrongMode finds a configuration for ZooKeeper beside directories of KRaft, or the other way round.
func wrongMode(cl *model.Cluster, f serverprops.Settings, b *logdir.Broker, v broker.Version) obstacle {
	kraft, migrating := slices.ContainsFunc(b.Dirs, formattedForKRaft), f.Get("zookeeper.metadata.migration.enable") != ""
	switch {
	case f.UsesZooKeeper() && kraft && !migrating:
		return obstacle{certain: true, why: "it configures a broker with ZooKeeper, but " + metaFile(b) + " is formatted for KRaft",
			advice: "Start the node with its KRaft configuration, which has process.roles. Do not remove meta.properties."}
	case f.UsesZooKeeper() && !v.Before(4, 0) && model.UsesZooKeeper(b):
		return obstacle{certain: true, why: fmt.Sprintf("it configures a broker with ZooKeeper, which Kafka %s does not support", v), advice: migrateFirst}
	case f.Get(serverprops.Roles) != "" && model.UsesZooKeeper(b) && cl.Metadata == nil:
		return obstacle{advice: migrateFirst,
			why: "it configures a KRaft node, but the directories belong to a broker with ZooKeeper. Unless the cluster has been migrated, the start fails or takes every partition out of service"}
	}
	return obstacle{}
}

func isDynamic(cl *model.Cluster) bool {
	return slices.ContainsFunc(cl.MetadataCopies, func(c model.MetadataDir) bool { return c.Log.KRaftVersion >= 1 })
}

// storedVoters are the voters that the directories name.
func storedVoters(cl *model.Cluster) []int32 { return check.Voters(model.QuorumNodes(cl), cl.Metadata) }

// wrongVoters compares a static quorum with its configuration. Releases before 3.8 do so themselves
// (QuorumState.initialize); later ones hold an election among the configured voters.
func wrongVoters(cl *model.Cluster, f serverprops.Settings, v broker.Version) obstacle {
	configured, stored := f.Voters(), storedVoters(cl)
	if isDynamic(cl) || len(stored) == 0 || slices.Equal(configured, stored) {
		return obstacle{}
	}
	o := obstacle{advice: "Set controller.quorum.voters to " + nodeList(stored) + " on every node. Kafka cannot change the voters of a static quorum safely."}
	switch {
	case len(configured) > 0:
		o.certain = v.Before(3, 8)
		o.why = "controller.quorum.voters lists " + nodeList(configured) + ", but the quorum consists of " + nodeList(stored) +
			words.If(o.certain, "", ". The configured voters may elect no leader, or one that lacks the metadata")
	case f.HasRole(serverprops.Controller) && f[serverprops.Voters] == "" && f[serverprops.BootstrapServers] != "":
		o.why = "it has no controller.quorum.voters, but the quorum is static, so this controller does not know that it votes"
	default:
		return obstacle{}
	}
	return o
}

func nodeList(ids []int32) string {
	return words.Plural(len(ids), "node ", "nodes ") + words.List(words.Each(ids))
}

// wrongRoles finds a node that is configured without a role that its directories or the quorum need.
func wrongRoles(cl *model.Cluster, f serverprops.Settings, b *logdir.Broker) obstacle {
	switch {
	case f.Only(serverprops.Controller) && b.HasPartitions():
		return obstacle{why: "process.roles makes this node only a controller, so it serves none of the partitions in its directories", advice: "Add broker to process.roles."}
	case f.Only(serverprops.Broker) && b.IDKnown && slices.Contains(storedVoters(cl), b.ID):
		return obstacle{why: "process.roles makes this node only a broker, but it is a voter. The quorum has to elect a leader without it", advice: "Add controller to process.roles."}
	}
	return obstacle{}
}
