// Package visibility says whether a consumer gets a record, and why not. grep, export and the browser all ask it.
package visibility
