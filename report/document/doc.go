// Package document lays out a verdict as a self-contained HTML page or as Markdown. It judges
// nothing: its numbers come from verdict, and its statements from narrate and the terminal verdict.
package document
