#include "go_asm.h"
#include "textflag.h"

// COMPARE sets a byte of result for each of 32 positions, from AX+offset on, at which all three bytes are right.
#define COMPARE(offset, result) \
	VPCMPEQB offset(SI)(AX*1), Y0, Y3; \
	VPCMPEQB offset(R8)(AX*1), Y1, Y4; \
	VPCMPEQB offset(R9)(AX*1), Y2, Y5; \
	VPAND    Y3, Y4, Y3;               \
	VPAND    Y3, Y5, result

// TEST leaves a bit in DX for each such position from AX on.
#define TEST \
	COMPARE(0, Y3);   \
	VPMOVMSKB Y3, DX; \
	TESTL     DX, DX

// PREPARE makes Y0, Y1 and Y2 repeat the first, the middle and the last byte of the text. SI, R8 and R9 are where those
// would be in b. BX is the start of the last 32 positions at which the text fits. Nothing after them is read.
#define PREPARE \
	MOVQ         b_base+0(FP), SI;     \
	MOVQ         b_len+8(FP), BX;      \
	MOVQ         text_base+24(FP), DI; \
	MOVQ         text_len+32(FP), CX;  \
	DECQ         CX;                   \
	MOVQ         CX, DX;               \
	SHRQ         $1, DX;               \
	VPBROADCASTB (DI), Y0;             \
	VPBROADCASTB (DI)(DX*1), Y1;       \
	VPBROADCASTB (DI)(CX*1), Y2;       \
	LEAQ         (SI)(DX*1), R8;       \
	LEAQ         (SI)(CX*1), R9;       \
	SUBQ         CX, BX;               \
	SUBQ         $32, BX;              \
	XORQ         AX, AX

// func indexOfThree(b []byte, text string) int
TEXT ·indexOfThree(SB), NOSPLIT, $0-48
	PREPARE

	// Most of the time is spent here, on 128 positions at once. The last loop finds the exact one.
	LEAQ -96(BX), R10
	JMP  check

	PCALIGN $32

fourfold:
	COMPARE(0, Y6)
	COMPARE(32, Y7)
	COMPARE(64, Y8)
	COMPARE(96, Y9)
	VPOR      Y6, Y7, Y6
	VPOR      Y8, Y9, Y8
	VPOR      Y6, Y8, Y6
	VPMOVMSKB Y6, DX
	TESTL     DX, DX
	JNZ       loop
	ADDQ      $128, AX

check:
	CMPQ AX, R10
	JLT  fourfold
	CMPQ AX, BX
	JGE  last

loop:
	TEST
	JNZ  found
	ADDQ $32, AX
	CMPQ AX, BX
	JLT  loop

last:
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

// func allOfThree(b []byte, text string, groups int, found *candidates) (used uint64)
TEXT ·allOfThree(SB), NOSPLIT, $0-64
	PREPARE
	MOVQ groups+40(FP), CX
	MOVQ found+48(FP), DI
	XORQ R10, R10

	// The last group comes first, so that the bit of the first one ends up lowest in R10.
	LEAQ  -1(CX), AX
	IMULQ $const_groupBytes, AX

	PCALIGN $64

next:
	// Neither a branch nor an address depends on the data, so the processor works on several groups at once.
	COMPARE(32, Y7)
	COMPARE(0, Y6)
	VPMOVMSKB Y7, BX
	VPMOVMSKB Y6, DX
	SHLQ      $32, BX
	ORQ       BX, DX
	MOVQ      DX, -8(DI)(CX*8)
	NEGQ      DX
	ADCQ      R10, R10
	SUBQ      $const_groupBytes, AX
	DECQ      CX
	JNZ       next

	VZEROUPPER
	MOVQ R10, used+56(FP)
	RET
