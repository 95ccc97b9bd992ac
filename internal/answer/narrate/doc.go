// Package narrate words the results on loss, leaders, broker starts, history and transactions, once
// for every front end.
//
// It returns phrases and labelled [Lines]. Nothing is wrapped or escaped: names and paths come from
// the inspected disks, so the caller must escape all text for its medium.
package narrate
