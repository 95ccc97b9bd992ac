// Package inspect runs the checks of package check on each copy, and adds the findings that need
// several replicas or the cluster metadata.
package inspect
