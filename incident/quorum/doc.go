// Package quorum reads and joins the copies of the KRaft metadata log, checks them against each other,
// and decides whether a majority of voters still has its metadata.
package quorum
