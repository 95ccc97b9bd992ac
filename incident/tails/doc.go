// Package tails decides, for a partition whose in-sync replicas all crashed, which offsets each replica lacks and which
// copy supplies them. It uses only information that bundles also contain, so the verdict, collect and the plans of
// separate brokers all reach the same answer.
package tails
