// Package block defines Block, which describes one batch of a log without its records.
package block
