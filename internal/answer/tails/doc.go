// Package tails decides, for a partition whose in-sync replicas all crashed, which offsets each replica lacks and
// which copy supplies them. It uses only what a bundle also knows, so the verdict, collect and the plans of
// separate brokers all arrive at the same answer.
package tails
