// Package narrate describes the results on loss, leaders, broker starts, history and transactions in text that all
// front ends share.
//
// It returns phrases, labelled [Lines] and [Blocks]. Nothing is wrapped or escaped: names and paths come from
// the inspected disks, so the caller must escape all text for its medium.
package narrate
