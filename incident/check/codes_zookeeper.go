package check

import "kafsck/incident/finding"

const zooKeeperNotRepaired = "kafsck does not write ZooKeeper's files"

// zooKeeperFileCodes are about ZooKeeper's own files.
var zooKeeperFileCodes = inScope(ScopeCase, []Code{
	{Code: finding.ZooKeeperDamaged, Severities: severities(note, warning, damage),
		When:    "a warning if other files hold the current data; a note if, in addition, the file is only an unfinished snapshot",
		Meaning: "A snapshot or transaction log of ZooKeeper is damaged or empty, or one of Kafka's nodes has invalid content. The intact parts are still used.",
		How:     "Bit rot, a full disk, a crash while a snapshot was written, a bad copy, or a manual edit of a node.",
		Kafka: "ZooKeeper skips a damaged snapshot and loads an older one. It does not start if a transaction log that it needs has no header, a wrong checksum or an impossible length. " +
			"After other damage it starts without the rest of that log.",
		Do: "Keep a copy of the files. If a majority of the ensemble is intact and running, let the damaged server fetch the data from the leader. " +
			"Never start Kafka with an empty ZooKeeper.",
		WhyNotRepaired: zooKeeperNotRepaired},
	{Code: finding.ZooKeeperIncomplete, Severities: severities(warning, damage), When: "damage if the server does not start",
		Meaning: "The files of a ZooKeeper server do not lead to its current state. Either no snapshot is intact, or transactions after the snapshot are missing.",
		How:     "Only one of dataDir and dataLogDir was copied, a log was deleted or damaged, or the server was copied while it ran.",
		Kafka:   "ZooKeeper does not notice missing transactions, and starts with the state that the other files give. Without an intact snapshot, ZooKeeper 3.5 and later do not start.",
		Do: "Add the missing version-2 directory, or that of another member of the ensemble. " +
			"Use zookeeper.snapshot.trust.empty or the snapshot of a new server only if the finding says that the logs hold every transaction.",
		WhyNotRepaired: zooKeeperNotRepaired},
	{Code: finding.ZooKeeperEpoch, Severities: severities(damage),
		Meaning: "The currentEpoch or acceptedEpoch of a member of an ensemble holds no number, or one that is too low.",
		How:     "The server was killed or its disk was full while it joined a new epoch, or its files were restored from different backups.",
		Kafka:   "The server exits with \"Unable to load database on disk\". A standalone server does not read these files.",
		Do: "If a majority of the ensemble is running, let the server fetch the data from the leader. Otherwise write the number that the finding gives into the file. " +
			"The file is decimal, while ZooKeeper's messages and file names are hexadecimal.",
		WhyNotRepaired: zooKeeperNotRepaired},
	{Code: finding.ZooKeeperMembersDiffer, Severities: severities(note, damage), When: "a note for an empty member that cannot win an election",
		Meaning:        "Two members of an ensemble have different nodes of Kafka at the same zxid, or one member has none.",
		How:            "A member skipped damaged transactions, ran as a standalone server, was restored from a backup, or lost its volume.",
		Kafka:          "Brokers see different states, depending on the member that they connect to. If an empty member is elected, the others take over its empty state.",
		Do:             "Keep a copy of every version-2. Start only members that have the right data until they have a leader, and let the others fetch it.",
		WhyNotRepaired: zooKeeperNotRepaired},
})
