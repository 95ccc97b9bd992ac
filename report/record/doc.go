// Package record decodes a record and shortens it to one line, for the browser and for kafsck diff. It never shows a
// secret of the cluster metadata. Its texts are not escaped.
package record
