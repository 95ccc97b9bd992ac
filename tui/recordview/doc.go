// Package recordview lays out one record in full, and marks the matches of a search in it.
package recordview
