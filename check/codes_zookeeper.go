package check

import "kafsck/finding"

const zooKeeperNotRepaired = "kafsck does not write ZooKeeper's files"

// zooKeeperFileCodes are about ZooKeeper's own files.
var zooKeeperFileCodes = []Code{
	{Code: finding.ZooKeeperDamaged, Scope: ScopeCase, Severities: severities(note, warning, damage),
		When:    "a warning if other files hold the current data; a note if, in addition, the file is only an unfinished snapshot",
		Meaning: "A snapshot or transaction log of ZooKeeper is damaged, or one of Kafka's nodes has invalid content. The intact parts are still used.",
		How:     "Bit rot, a full disk, a crash while a snapshot was written, a bad copy, or a manual edit of a node.",
		Kafka:   "ZooKeeper skips a damaged snapshot and loads an older one. It does not start if a transaction log that it needs has a wrong checksum.",
		Do: "Keep a copy of the files. If a majority of the ensemble is intact and running, let the damaged server fetch the data from the leader. " +
			"Never start Kafka with an empty ZooKeeper.",
		WhyNotRepaired: zooKeeperNotRepaired},
	{Code: finding.ZooKeeperIncomplete, Scope: ScopeCase, Severities: severities(warning),
		Meaning:        "The files of a ZooKeeper server do not lead to its current state. Either no snapshot is intact, or transactions after the snapshot are missing.",
		How:            "Only one of dataDir and dataLogDir was copied, a log was deleted or damaged, or the server was copied while it ran.",
		Kafka:          "ZooKeeper does not notice missing transactions, and starts with the state that the other files give. Without an intact snapshot, ZooKeeper 3.5 and later do not start.",
		Do:             "Add the missing version-2 directory, or that of another member of the ensemble.",
		WhyNotRepaired: zooKeeperNotRepaired},
}
