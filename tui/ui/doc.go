// Package ui defines [Screen] and provides the building blocks of screens: background tasks, a [Table] that sorts,
// filters and saves [Rows], the [List] that wraps a table for most screens, a [Window] for lists that do not fit in
// memory, a [HexPane], and themes. It depends on no particular screen.
package ui
