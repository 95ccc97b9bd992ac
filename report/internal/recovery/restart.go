package recovery

import (
	"fmt"
	"slices"

	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
	"kafsck/report/internal/page"
)

// The files and folders that the steps after a crash create.
const (
	knownFile  = "known.jsonl"
	newBundles = "restarted"
)

// restartSteps continues steps with all that follows a repair after a crash, up to the confirmation. result are
// the PATHs that show the cluster as it will start.
func restartSteps(s *page.Steps, p *repair.Plan, result []string) []string {
	after, cluster := p.AfterCrash, p.Paths
	bundled := len(after.OtherBrokers) > 0
	if bundled {
		s.Step("Plan and apply in the same way on %s %s, if you have not yet. The other steps are needed only once.",
			words.Plural(len(after.OtherBrokers), "broker", "brokers"), words.Few(words.Each(after.OtherBrokers), maxDirs))
	}
	if len(after.Unextended) > 0 {
		s.Step("Deal with the replicas under NOT EXTENDED. Until then, the start order still decides what those partitions lose.")
	}
	if absent := absentBrokers(after); len(absent) > 0 {
		s.Step("Keep producers and consumers stopped. Do not start any broker before you have planned again with the disks of %s. If those disks are dead, start the other brokers, "+
			"force an unclean election where no leader is elected, and start %[1]s last. Wait until no partition is under-replicated.", page.BrokerIDs(absent))
	} else {
		s.Step("Keep producers and consumers stopped. Start the brokers, in any order, and wait until no partition is under-replicated.")
	}
	abortSteps(s, after.Transactions)
	if bundled {
		result = []string{after.BundleFolder} // kafsck groups judges them as they are once extended
	}
	if n := len(after.Groups); n > 0 {
		s.Step("%s %s had read records that are now lost, and would skip new ones. Run the resets that this command prints:",
			words.Plural(n, "Group", "Groups"), visible.Escape(words.Few(after.Groups, examples)))
		s.Run(onPaths(result, "groups"))
	}
	clients := "Start the clients. Restart any that kept running: the brokers may have lost a producer's sequence numbers, and a consumer may be beyond the log end."
	if ids := staleIDs(after, false); len(ids) > 0 {
		clients += " " + staleIDAdvice(ids)
	}
	s.Step("%s", clients)
	if bundled {
		cluster = []string{newBundles}
		s.Step("Record the losses of this crash, so that later runs report only new ones. First collect a bundle from every broker and controller into the new folder %s (N is the node's id):", newBundles)
		s.Run("on each node: kafsck collect LOGDIR... --out " + newBundles + "/broker-N.kafsck")
	} else {
		s.Step("Record the losses of this crash, so that later runs report only new ones. If the PATHs are copies, take new ones first. Leave out the directories from before the repair:")
	}
	s.Run(onPaths(cluster, "loss", "--json") + " > " + knownFile)
	return append(s.Out, "Next: "+onPaths(cluster, "--known", knownFile))
}

func staleIDAdvice(ids []string) string {
	return "The partitions would reject the transaction markers of " + visible.Escape(words.Few(ids, examples)) + ", so give those producers a new transactional.id."
}

// absentBrokers returns the brokers whose replicas were not extended because their disks are missing.
func absentBrokers(after *repair.AfterCrash) (ids []int32) {
	for _, u := range after.Unextended {
		if u.Reason == "absent" {
			ids = append(ids, u.Broker)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// abortSteps ends the transactions that would hang. It never aborts one that is known to be committed.
func abortSteps(s *page.Steps, open []repair.CrashTxn) {
	hanging := transactionsEndedBy(open, repair.ByOperator)
	committed := slices.DeleteFunc(slices.Clone(hanging), func(t repair.CrashTxn) bool { return !t.Committed() })
	if hanging = slices.DeleteFunc(hanging, func(t repair.CrashTxn) bool { return t.Committed() }); len(hanging) > 0 {
		var records int64
		for _, t := range hanging {
			records += t.Records
		}
		s.Step("Abort the %s that the coordinator no longer knows. No disk shows a commit, although a producer may have seen one. Aborting hides %s from read_committed consumers:",
			words.Count(len(hanging), "open transaction", "open transactions"), words.Count(records, "record", "records"))
		for _, t := range hanging {
			s.Run(visible.Command(append(kafkacmd.Transactions("abort", t.Topic, t.Partition), "--start-offset", fmt.Sprint(t.First))...))
		}
	}
	if len(committed) > 0 {
		var places []string
		for _, t := range committed {
			places = append(places, fmt.Sprintf("%s-%d at offset %d", t.Topic, t.Partition, t.First))
		}
		s.Step("Committed transactions are hanging in %s, and no Kafka tool can commit them. Save their records with kafsck export, abort them with kafka-transactions.sh, and send the records again.",
			visible.Escape(words.Few(places, examples)))
	}
}

func onPaths(paths []string, words ...string) string {
	return visible.Command(slices.Concat([]string{"kafsck"}, words, paths)...)
}
