// Package starts decides whether a node may start. It lists the obstacles once, from the verdict and the plan. Each route to a
// start names the kinds that its steps remove, and any other kind keeps the node stopped. So a new kind of obstacle stops
// every start until a route has a step for it.
package starts
