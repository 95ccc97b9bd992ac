// Package stats sums up the records that a search has found, for kafsck stats and the browser.
//
// A [Counter] takes the measures of package search, topic by topic. All its figures are exact, apart from the percentiles
// and from what it marks once its tables exceed their memory. No figure depends on the number of cores or on chance.
package stats
