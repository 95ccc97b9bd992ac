// Package tui is the terminal browser, which leads from the verdict on an incident to its bytes.
//
// This package is the root: it owns the terminal, turns keys into intents, runs the tasks that
// screens return, and resolves their routes (routes.go).
//
// The first frame is drawn before anything is read. No screen blocks: whatever touches a file is a
// task. A failed read is shown as an error, never as damage or as an empty result.
//
// The browser only presents what other packages have determined. It writes nothing itself: a table
// is saved through [Options.Save], and records through [Options.Export]. Text from a disk is escaped
// on its way into a view.
//
// The terminal is never asked for its background colour, because one that does not answer would delay
// the start by seconds. Copying uses OSC 52, and no terminal confirms that it worked.
//
// The folder has these packages:
//
//	ui          the Screen interface, tasks, and the widgets
//	state       what the screens share: the opened case, its results and the routes
//	overview    topics, partitions, findings, and the replicas of a partition
//	recordlist  the list of records, for a replica, lost ranges or a search
//	recordview  one record in full
//	logmap      the map of a log
//	analysis    loss, leaders, next start, history, transactions and groups
//	compare     two replicas side by side
//	files       segments, indexes and checkpoint files
//	batches     batches and their bytes
package tui
