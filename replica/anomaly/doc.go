// Package anomaly defines the problems that reading a log can find, and a bounded list to collect them in.
// An anomaly is a fact with a location. The check package decides how serious it is.
package anomaly
