// Package tests has the external tests of the packages in incident/internal, so that Go links one binary for them all.
package tests

func brokers(ids ...int32) []int32 { return ids }
