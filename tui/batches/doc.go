// Package batches has the screens for the bytes of a [Log]: its batches ([NewList]), and the fields
// and bytes of one batch ([NewBatch]).
package batches
