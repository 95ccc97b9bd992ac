// Package transactions tracks the transactions of one log: where each begins, how it ends, and whether
// damage may hide its marker.
package transactions
