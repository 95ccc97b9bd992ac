// Package tests has the external tests of the packages in internal/admin, so that Go links one binary for them all.
package tests
