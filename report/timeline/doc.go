// Package timeline prints kafsck history: History for leaders, ISR changes and unclean elections, and
// Timeline for --all and --csv.
package timeline
