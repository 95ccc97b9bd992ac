package check

import (
	"kafsck/incident/finding"
	"kafsck/replica/anomaly"
)

// recordRules check the records of batches that have a valid CRC. They find something only if the run decodes every
// record.
var recordRules = []rule{
	{anomaly.RecordInvalid, is(finding.InnerRecordInvalid, damage), "batch has a valid CRC, but its records cannot be read", "batches have valid CRCs, but their records cannot be read"},
	{anomaly.CodecUnknown, is(finding.BatchCodecUnknown, damage), "batch has a compression id that Kafka does not know", "batches have compression ids that Kafka does not know"},
	{anomaly.LZ4HeaderChecksum, is(finding.LZ4HeaderChecksumWrong, damage), "batch has an LZ4 frame with a wrong header checksum", "batches have LZ4 frames with a wrong header checksum"},
	{anomaly.LZ4LegacyChecksum, is(finding.LZ4LegacyChecksum, note), "message has the LZ4 header checksum of old clients", "messages have the LZ4 header checksum of old clients"},
	{anomaly.MaxTimestampMismatch, is(finding.MaxTimestampMismatch, warning), "batch has a max timestamp that does not match its records", "batches have max timestamps that do not match their records"},
	{anomaly.DecompressionLimit, is(finding.RecordsNotDecoded, note), "batch exceeds kafsck's limits on size and headers", "batches exceed kafsck's limits on size and headers"},
}
