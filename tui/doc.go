// Package tui is the terminal browser, which leads from the verdict on an incident to its bytes.
//
// This package is the root: it owns the terminal, turns keys into intents, runs the tasks that
// screens return, and resolves their routes (routes.go). Below internal/ are
//
//	ui        the Screen interface, tasks, and the widgets: table, hex pane, themes
//	state     what the screens share: the opened case, its results so far, the routes
//	overview  the case, its findings, and the replicas of a partition
//	analysis  loss, leaders, next start, history, transactions
//	compare   two replicas side by side
//	files     segments, indexes and checkpoint files
//	batches   batches, records and their bytes
//
// The first frame is drawn before anything is read. No screen blocks: whatever touches a file is a
// task. A failed read is shown as an error, never as damage or as an empty result.
//
// The browser only presents what other packages have determined. It writes nothing itself: a table
// is saved through [Options.Save]. Text from a disk is escaped on its way into a view.
package tui
