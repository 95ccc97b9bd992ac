// Package cmd holds the second program, kafsck-restore. It has the only network code, and kafsck imports none of it.
//
// The folder has these packages:
//
//	kafsck-restore               the command, which sends exported records and answers kafsck's questions about a cluster
//	kafsck-restore/command       its flags, text and exit codes
//	kafsck-restore/clientconfig  the client properties of --command-config
//	kafsck-restore/cluster       its requests to Kafka
//	kafsck-restore/lostfile      reads exports and plans
//	kafsck-restore/match         decides which lost records the live log lacks
//	kafsck-restore/restore       sends each of those exactly once
package cmd
