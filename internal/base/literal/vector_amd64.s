#include "textflag.h"

// TEST compares the 32 positions from AX on, and leaves a bit in DX for each at which all three bytes are right.
#define TEST \
	VPCMPEQB  (SI)(AX*1), Y0, Y3; \
	VPCMPEQB  (R8)(AX*1), Y1, Y4; \
	VPCMPEQB  (R9)(AX*1), Y2, Y5; \
	VPAND     Y3, Y4, Y3;         \
	VPAND     Y3, Y5, Y3;         \
	VPMOVMSKB Y3, DX;             \
	TESTL     DX, DX

// func indexOfThree(b []byte, text string) int
TEXT ·indexOfThree(SB), NOSPLIT, $0-48
	MOVQ b_base+0(FP), SI
	MOVQ b_len+8(FP), BX
	MOVQ text_base+24(FP), DI
	MOVQ text_len+32(FP), CX

	// Y0, Y1 and Y2 repeat the first, the middle and the last byte. SI, R8 and R9 are where those would be in b.
	DECQ         CX
	MOVQ         CX, DX
	SHRQ         $1, DX
	VPBROADCASTB (DI), Y0
	VPBROADCASTB (DI)(DX*1), Y1
	VPBROADCASTB (DI)(CX*1), Y2
	LEAQ         (SI)(DX*1), R8
	LEAQ         (SI)(CX*1), R9

	// BX is the start of the last 32 positions at which the text fits. Nothing after them is read.
	SUBQ CX, BX
	SUBQ $32, BX
	XORQ AX, AX

	PCALIGN $32

loop:
	TEST
	JNZ  found
	ADDQ $32, AX
	CMPQ AX, BX
	JLT  loop

	// These overlap positions that were tested already.
	MOVQ BX, AX
	TEST
	JNZ  found
	VZEROUPPER
	MOVQ $-1, ret+40(FP)
	RET

found:
	BSFL DX, DX
	ADDQ DX, AX
	VZEROUPPER
	MOVQ AX, ret+40(FP)
	RET
