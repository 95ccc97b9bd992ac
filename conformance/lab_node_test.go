//go:build broker

package conformance

import "testing"

// This file has the runs of the lab in which one node is damaged. Each is a test of its own, so that the parts of
// .ci/full live can share them evenly.

func TestOneBrokerCombined(t *testing.T)   { runOneBroker(t, "$JARS", "") }
func TestOneBrokerSingle(t *testing.T)     { runOneBroker(t, "$JARS", "--single") }
func TestOneBrokerDynamic(t *testing.T)    { runOneBroker(t, "$JARS", "--dynamic") }
func TestOneBrokerController(t *testing.T) { runOneBroker(t, "$JARS", "--controller") }
func TestOneBrokerZooKeeper(t *testing.T)  { runOneBroker(t, "$JARS-3.9.1", "--zookeeper") }

func TestOneBrokerAsksCombined(t *testing.T)   { runOneBroker(t, "$JARS", "--ask") }
func TestOneBrokerAsksSingle(t *testing.T)     { runOneBroker(t, "$JARS", "--ask --single") }
func TestOneBrokerAsksDynamic(t *testing.T)    { runOneBroker(t, "$JARS", "--ask --dynamic") }
func TestOneBrokerAsksController(t *testing.T) { runOneBroker(t, "$JARS", "--ask --controller") }
func TestOneBrokerAsksTwoDisks(t *testing.T)   { runOneBroker(t, "$JARS", "--ask --two-disks") }
func TestOneBrokerAsksSecured(t *testing.T)    { runOneBroker(t, "$JARS", "--ask --secured") }
func TestOneBrokerAsksZooKeeper(t *testing.T)  { runOneBroker(t, "$JARS-3.9.1", "--ask --zookeeper") }

func TestOneBrokerEndsAsAllDisks(t *testing.T) {
	runInLab(t, "-m onebroker.bothways $BIN/kafsck $JARS $WORK $PORT")
}

func TestOneBrokerWithCleanedLogs(t *testing.T) {
	runInLab(t, "-m onebroker.cleaned $BIN/kafsck $JARS $WORK $PORT")
}

func runOneBroker(t *testing.T, jars, flags string) {
	runInLab(t, "-m onebroker $BIN/kafsck "+jars+" $WORK $PORT "+flags)
}

func TestLogStarts(t *testing.T) { runInLab(t, "logstarts.py $BIN/kafsck $JARS $WORK $PORT") }

func TestEachFileAfterAStop(t *testing.T)     { runSweep(t, "sweep", "$JARS", "clean") }
func TestEachFileAfterAKill(t *testing.T)     { runSweep(t, "sweep", "$JARS", "killed") }
func TestEachFileAfterAStopOn39(t *testing.T) { runSweep(t, "sweep", "$JARS-3.9.1", "clean") }
func TestEachFileAfterAKillOn39(t *testing.T) { runSweep(t, "sweep", "$JARS-3.9.1", "killed") }

func TestPrestartAfterAStop(t *testing.T) { runSweep(t, "sweep.prestart", "$JARS", "clean") }
func TestPrestartAfterAKill(t *testing.T) { runSweep(t, "sweep.prestart", "$JARS", "killed") }
func TestPrestartIsKilled(t *testing.T)   { runSweep(t, "sweep.prestart", "$JARS", "kills") }

func TestRepairOfEachTopic(t *testing.T)     { runSweep(t, "sweep.twins", "$JARS-tiered", "") }
func TestRepairOfAFollower(t *testing.T)     { runSweep(t, "sweep.follower", "$JARS-tiered", "") }
func TestRepairOfAPowerCut(t *testing.T)     { runSweep(t, "sweep.powercut", "$JARS", "") }
func TestRecoverOfATieredTopic(t *testing.T) { runSweep(t, "sweep.unclean", "$JARS-tiered", "") }

func runSweep(t *testing.T, module, jars, cases string) {
	runInLab(t, "-m "+module+" $BIN/kafsck "+jars+" $WORK $PORT "+cases)
}

func TestPatchOfAController(t *testing.T)   { runPatchDrill(t, "controller") }
func TestPatchOfACombinedNode(t *testing.T) { runPatchDrill(t, "combined") }
func TestPatchOfALargeSegment(t *testing.T) { runPatchDrill(t, "large") }

func runPatchDrill(t *testing.T, drill string) {
	runInLab(t, "patchdrills.py --kafsck $BIN/kafsck --libs $JARS --port $PORT "+drill)
}

func TestSingleNodeHalfATransaction(t *testing.T)   { runSingleNode(t, "half_transaction") }
func TestSingleNodeKeysAfterAPowerCut(t *testing.T) { runSingleNode(t, "keys_after_power_cut") }
func TestSingleNodeKeysAfterARollback(t *testing.T) { runSingleNode(t, "keys_after_rollback") }
func TestSingleNodeKeysBelowTheExport(t *testing.T) { runSingleNode(t, "keys_below_export") }
func TestSingleNodeCopiedDirectory(t *testing.T)    { runSingleNode(t, "copied_directory") }
func TestSingleNodeRemovedSegments(t *testing.T)    { runSingleNode(t, "removed_segments") }
func TestSingleNodeLateRestore(t *testing.T)        { runSingleNode(t, "late_restore") }
func TestSingleNodeCopiedSegments(t *testing.T)     { runSingleNode(t, "copied_segments") }

func TestSingleNodeHalfATransactionInProtocol1(t *testing.T) {
	runSingleNode(t, "half_transaction --feature transaction.version=1")
}

func runSingleNode(t *testing.T, arguments string) {
	runInLab(t, "singlenode.py --bin $BIN --libs $JARS --work $WORK --port $PORT "+arguments)
}
