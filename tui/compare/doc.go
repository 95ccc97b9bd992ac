// Package compare has the screen that shows two replicas side by side, aligned by offset
// ([NewDiff]). It reads only a window of each log.
package compare
