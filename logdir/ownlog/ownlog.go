// Package ownlog recognises a segment of one of Kafka's own logs that has left its directory.
package ownlog

import (
	"kafsck/batch"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/logdir"
	"kafsck/segment"
)

// The sample is the first records within the first bytes of the file.
const (
	sampleRecords = 20
	sampleBytes   = 2 << 20
)

var topics = []internaltopic.Topic{
	internaltopic.ConsumerOffsets, internaltopic.TransactionState, internaltopic.ShareGroupState, internaltopic.RemoteLogMetadata,
}

// TopicOf returns the topic whose layout most of the first records have, or "". A failed read is left to whoever shows the file.
func TopicOf(file *logdir.File) string {
	content, err := file.Open()
	if err != nil {
		return ""
	}
	defer content.Close()
	votes := map[string]int{}
	sampled := 0
	decompressor := batch.NewDecompressor(8 * sampleBytes)
	for f, err := range segment.Walk(content, min(file.Size, sampleBytes), segment.ScanOptions{NextOffset: -1, BufferSize: 16 << 10}) {
		if err != nil || sampled == sampleRecords {
			break
		}
		if f.Damage != nil || (f.Kind == segment.Batch && f.Batch.Attributes.Control()) {
			continue
		}
		for r, err := range segment.StoredRecords(f, decompressor) {
			if err != nil || sampled == sampleRecords {
				break
			}
			sampled++
			votes[topicOfRecord(&r.Record)]++
		}
	}
	for topic, count := range votes {
		if 2*count > sampled {
			return topic
		}
	}
	return ""
}

func topicOfRecord(r *batch.Record) string {
	if r.Value == nil && len(r.Key) <= 8 {
		return "" // A number can pass for a short key, and no value confirms it.
	}
	for _, topic := range topics {
		if topic.Decode(r.Key, r.Value).Err == nil {
			return topic.String()
		}
	}
	_, err := kraft.DecodeRecord(r.Value)
	if err == nil && r.Key == nil {
		return logdir.MetadataTopic
	}
	return ""
}
