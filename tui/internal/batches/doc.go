// Package batches has the screens for the content of a [Log]: its batches ([NewList]), the fields
// and bytes of one ([NewBatch]), and its records ([NewRecords]).
package batches
