// Package aligned reads two copies of a log in step, and pairs their batches or records by offset.
package aligned
