// Package retention compares kafsck usage with what real brokers delete and compact, and carries out the
// remedies that it prints. Its tests have the build tag broker; run them with conformance/run.sh --brokers.
package retention
