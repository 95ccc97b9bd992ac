// Package statistics prints the result of kafsck stats as text, JSON and CSV. The browser shows the same text.
package statistics
