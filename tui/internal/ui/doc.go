// Package ui defines what a [Screen] is and provides its building blocks: background tasks, a
// [Table] that sorts, filters and saves [Rows], a [HexPane], and themes. It knows no screen.
package ui
