// Package txns decides which open transactions hang, and which markers a replica lacks.
package txns
