// Package history describes elections, ISR changes and broker events over time, and joins all dated
// evidence into one timeline.
package history
