package inspect_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestWhatKafkaHealsOrCannotRefetchNeedsNothing(t *testing.T) {
	const (
		plain    = "create 1,2\n"
		tiered   = "create 1,2 remote.storage.enable=true\n"
		log      = "replica 1 e0:0..5 ; "
		snapshot = log + "file 00000000000000000000.snapshot zeros=0"
		index    = log + "file 00000000000000000000.index zeros=3"
		start    = log + "logstart -5"
		records  = log + "damage batch=2 field=payload flip=5 fixcrc"
		marker   = log + "marker commit pid=1 pepoch=0 ; batch ; damage batch=5 field=payload flip=32 fixcrc"
	)
	type result struct {
		Code    finding.Code
		AtStart model.AtStart
	}
	scenario.Rules[result]{
		{"A start replaces a corrupt snapshot", plain + snapshot, result{finding.ProducerSnapshotCorrupt, model.FindsIntact}},
		{"A tiered log would upload it", tiered + snapshot, result{finding.ProducerSnapshotCorrupt, model.Misreads}},
		{"Kafka ignores a part of an index entry", plain + index, result{finding.IndexMisaligned, model.FindsIntact}},
		{"A tiered log would upload that too", tiered + index, result{finding.IndexMisaligned, model.Misreads}},
		{"Kafka ignores a negative log start", plain + start, result{finding.LogStartNegative, model.FindsIntact}},
		{"The leader has the same invalid records under a valid CRC", plain + records, result{finding.InnerRecordInvalid, model.FindsIntact}},
		{"An invalid marker counts if recovery stops at it", plain + marker, result{finding.TransactionMarkerInvalid, model.KeepsDamage}},
	}.Check(t, incident.Options{Files: true, Records: true}, func(p *model.Partition) result {
		r := result{AtStart: p.Live()[0].AtStart}
		for _, f := range p.Findings {
			if r.Code == "" && f.Severity > finding.Note {
				r.Code = f.Code
			}
		}
		return r
	})
}
