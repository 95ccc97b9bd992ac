package check

import "kafsck/incident/finding"

const onlyYouKnowWhichSide = "the files do not show whether ZooKeeper or the disks are right"

// agreementCodes are about differences between ZooKeeper and the brokers' disks.
var agreementCodes = inScope(ScopeCase, []Code{
	{Code: finding.ZooKeeperClusterID, Severities: severities(damage),
		Meaning: "The cluster id in ZooKeeper differs from the one in the brokers' meta.properties, or ZooKeeper has none of Kafka's nodes.",
		How:     "ZooKeeper lost its data, zookeeper.connect names the wrong ensemble or chroot, or the inputs are from two clusters.",
		Kafka:   "The broker exits at its start, before it loads any log.",
		Do: "Check zookeeper.connect and its chroot, and look for ZooKeeper's old version-2 directory or a backup of it. " +
			"If there is none, kafsck repair plan --rebuild-metadata moves the brokers to KRaft. " +
			"Do not delete meta.properties. The broker would then start with a ZooKeeper that does not know its topics.",
		WhyNotRepaired: onlyYouKnowWhichSide},
	{Code: finding.ZooKeeperBrokerID, Severities: severities(damage),
		Meaning: "Most partitions on a broker's disks are assigned in ZooKeeper to another broker id.",
		How:     "meta.properties was deleted or edited, and the broker then took a new id.",
		Kafka:   "The broker starts and keeps these directories, but does not serve them. The cluster waits for the old id.",
		Do: "If this disk belonged to the other id, stop the broker and set broker.id to that id in server.properties and in every meta.properties. " +
			"Then run kafsck predict start, because the returning replicas may be truncated. " + IfCloned,
		WhyNotRepaired: "server.properties must be changed too"},
	{Code: finding.ZooKeeperTopicID, Severities: severities(note, damage), When: "a note if the topic may have been created again while the broker was copied",
		Meaning: "The topic id in partition.metadata differs from the id of that topic in ZooKeeper.",
		How:     "ZooKeeper was restored from a backup, an old admin tool removed the id from ZooKeeper, or the topic was created again while this directory remained.",
		Kafka:   "The broker keeps the directory, but logs that the topic ID does not match and becomes neither leader nor follower. Kafka 2.8 may still serve the records after a start.",
		Do: "If the directory holds the records that the topic should have, stop the broker and write ZooKeeper's id into partition.metadata. " +
			"If it belongs to an earlier topic of that name, stop the broker and move it out of the log directory.",
		WhyNotRepaired: onlyYouKnowWhichSide},
	{Code: finding.ZooKeeperTopicMissing, Severities: severities(warning),
		Meaning: "A broker has directories of a topic that ZooKeeper does not have.",
		How:     "ZooKeeper lost its data or was restored from a backup, the topic's node was removed by hand, or ZooKeeper was copied before the topic was created.",
		Kafka:   "The broker keeps the directories and does not serve them. A new topic of the same name gets another id, so it conflicts with them.",
		Do: "Add newer ZooKeeper data if there is any. If you need the records, save them with kafsck export before anyone creates a topic of this name. " +
			"Otherwise stop the broker and move the directories out of the log directory.",
		WhyNotRepaired: onlyYouKnowWhichSide},
	{Code: finding.ZooKeeperTopicDeleting, Severities: severities(note, warning), When: "a note if the broker was copied while it was running",
		Meaning:        "A topic is marked in /admin/delete_topics, and a broker still has its directories.",
		How:            "The topic was deleted while one of its brokers was down. The deletion waits for that broker.",
		Kafka:          "The controller makes the broker delete the directories as soon as it is back.",
		Do:             "If the topic was deleted by mistake, copy its directories before you start the broker. Otherwise no action is needed.",
		WhyNotRepaired: "nothing is damaged"},
	{Code: finding.ZooKeeperMigrationLeft, Severities: severities(warning, damage), When: "damage if a KRaft controller is among the inputs",
		Meaning:        "ZooKeeper is in charge of the cluster, but its node /migration says that the metadata have been copied to KRaft.",
		How:            "A migration to KRaft was rolled back, and the node was not deleted.",
		Kafka:          "A controller with zookeeper.metadata.migration.enable skips the copy, and overwrites ZooKeeper with its own empty or outdated metadata.",
		Do:             "Before any KRaft controller starts, delete /migration with zookeeper-shell.sh. Begin the next migration with newly formatted controllers.",
		WhyNotRepaired: zooKeeperNotRepaired},
	{Code: finding.ZooKeeperOlder, Severities: severities(warning),
		Meaning: "A log has a higher leader epoch than ZooKeeper has for its partition, or ZooKeeper lacks the partition.",
		How:     "ZooKeeper was restored from an older backup, or it was copied before the brokers were.",
		Kafka: "The controller elects leaders from the old ISR, which can lose records. The leader then writes with the lower epoch and drops the later entries of " +
			"leader-epoch-checkpoint, and its followers can stop replicating.",
		Do: "Use the newest ZooKeeper data that exists. If only the backup is left, copy the log directories before any broker starts. " +
			"Then edit the partition's state node: set leader_epoch above the epoch in the logs, and name the replica with the newest records as leader and as the only member of isr.",
		WhyNotRepaired: zooKeeperNotRepaired},
})
