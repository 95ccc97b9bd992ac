// Package repairs prints repair plans and their results: RepairPlan, Applied, RepairedEpochs,
// Salvage and Carving, each with the commands that put the result in place.
package repairs
