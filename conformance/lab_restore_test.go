//go:build broker

package conformance

import "testing"

// This file has the runs of the lab that restore records or metadata.

func TestRestoreCases(t *testing.T) { runInLab(t, "restorecases.py $BIN $JARS $PORT") }

func TestRestoreWhileLeadersMove(t *testing.T) {
	runInLab(t, "restoreleaders.py --bin $BIN --libs $JARS --port $PORT")
}

func TestRestoreLogin(t *testing.T) { runRestoreDrill(t, "login 1 --libs $JARS") }
func TestRestoreOnce(t *testing.T)  { runRestoreDrill(t, "once 1 2 3 --libs $JARS") }

func TestRestoreOnceOn28(t *testing.T) {
	runRestoreDrill(t, "once 4 5 6 --libs $JARS-2.8.2 --client-libs $JARS --zookeeper")
}

func TestRestoreOnceOn24(t *testing.T) {
	runRestoreDrill(t, "once 7 --libs $JARS-2.4.1 --client-libs $JARS --zookeeper")
}

func TestRestoreOnceWithoutTopicIDs(t *testing.T) {
	runRestoreDrill(t, "once 8 --libs $JARS-3.9.1 --zookeeper --config inter.broker.protocol.version=2.7")
}

func runRestoreDrill(t *testing.T, arguments string) {
	runInLab(t, "restoredrills.py "+arguments+" --bin $BIN --port $PORT")
}

func TestPipelineRestore(t *testing.T)      { runPipelineDrill(t, "restore 1 2 3 --libs $JARS") }
func TestPipelineElection(t *testing.T)     { runPipelineDrill(t, "unclean 1 2 3 --libs $JARS") }
func TestPipelineElectionOn39(t *testing.T) { runPipelineDrill(t, "unclean 4 --libs $JARS-3.9.1") }
func TestPipelinePowerCut(t *testing.T)     { runPipelineDrill(t, "power 1 2 3 --libs $JARS") }
func TestPipelineAdoption(t *testing.T)     { runPipelineDrill(t, "adopt 1 2 3 --libs $JARS") }

func runPipelineDrill(t *testing.T, arguments string) {
	runInLab(t, "pipelinedrills.py "+arguments+" --bin $BIN --work $WORK --port $PORT")
}

func TestStreamsElection(t *testing.T)     { runStreamsDrill(t, "unclean 1 2") }
func TestStreamsPowerCut(t *testing.T)     { runStreamsDrill(t, "power 1 2") }
func TestStreamsDeletedTopic(t *testing.T) { runStreamsDrill(t, "deleted 1 2") }

func runStreamsDrill(t *testing.T, arguments string) {
	runInLab(t, "streamsdrill.py "+arguments+" --libs $JARS-streams --bin $BIN --work $WORK --port $PORT")
}

func TestMissedTombstones(t *testing.T)            { runMissed(t, "") }
func TestMissedTombstonesInProtocol1(t *testing.T) { runMissed(t, "--old-transactions") }

func runMissed(t *testing.T, flags string) {
	runInLab(t, "missed.py $BIN/kafsck $BIN/kafsck-restore $JARS $WORK $PORT "+flags)
}

func TestMetadataOfTheOnlyVoter(t *testing.T)     { restoreMetadata(t, "$JARS", "only-voter") }
func TestMetadataOfTheOnlyVoterOn39(t *testing.T) { restoreMetadata(t, "$JARS-3.9.1", "only-voter") }
func TestMetadataOfADynamicVoter(t *testing.T)    { restoreMetadata(t, "$JARS", "dynamic") }
func TestMetadataOfTwoVoters(t *testing.T)        { restoreMetadata(t, "$JARS", "two-of-three") }
func TestMetadataOfTwoDynamicVoters(t *testing.T) {
	restoreMetadata(t, "$JARS", "dynamic-two-of-three")
}
func TestMetadataFromASnapshot(t *testing.T) { restoreMetadata(t, "$JARS", "snapshot") }

func restoreMetadata(t *testing.T, jars, kind string) {
	runInLab(t, "../live/restore.py $BIN/kafsck "+jars+" $WORK $PORT "+kind)
}

func TestQuorumSeparate(t *testing.T)       { runQuorum(t, "$JARS --layout separate") }
func TestQuorumCombined(t *testing.T)       { runQuorum(t, "$JARS --layout combined") }
func TestQuorumSeparateStatic(t *testing.T) { runQuorum(t, "$JARS --layout separate --static") }
func TestQuorumSeparateOn39(t *testing.T)   { runQuorum(t, "$JARS-3.9.1 --layout separate") }
func TestQuorumCombinedOn39(t *testing.T)   { runQuorum(t, "$JARS-3.9.1 --layout combined") }
func TestQuorumCombinedStaticOn39(t *testing.T) {
	runQuorum(t, "$JARS-3.9.1 --layout combined --static")
}

func runQuorum(t *testing.T, jarsAndFlags string) {
	runInLab(t, "-m quorum --work $WORK --programs $BIN --port $PORT --libs "+jarsAndFlags)
}

func TestProcedures(t *testing.T)     { runProcedures(t, "$JARS 4.4") }
func TestProceduresOn37(t *testing.T) { runProcedures(t, "$JARS-3.7.2 3.7") }

func runProcedures(t *testing.T, jarsAndRelease string) {
	runInLab(t, "../live/procedures.py $BIN/kafsck $JARS "+jarsAndRelease+" $WORK $PORT")
}
