// Package page holds what the text printers share: wrapping, tables, folding of long output, the line
// that states what was checked, and the blocks about losses and elections that several verbs print.
// Paths and Scope are public through aliases in report, so their helpers are functions, not methods.
package page
