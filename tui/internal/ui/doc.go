// Package ui defines what a [Screen] is and provides its building blocks: background tasks, a
// [Table] that sorts, filters and saves [Rows], the [List] around it that most screens are, the [Window] for
// lists that do not fit in memory, a [HexPane], and themes. It knows no screen.
package ui
