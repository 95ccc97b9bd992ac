#include "textflag.h"

// func checksumInParts(b []byte, words int, twoParts, onePart uint32) uint32
TEXT ·checksumInParts(SB), NOSPLIT, $0-44
	MOVQ b_base+0(FP), SI
	MOVQ b_len+8(FP), DI
	MOVQ words+24(FP), CX
	ADDQ SI, DI

	// AX, BX and DX are the CRCs of the parts, each of which is CX bytes long. The first one ends at R8.
	SHLQ $3, CX
	LEAQ (SI)(CX*1), R8
	MOVL $0xffffffff, AX
	XORL BX, BX
	XORL DX, DX

parts:
	CRC32Q (SI), AX
	CRC32Q (SI)(CX*1), BX
	CRC32Q (SI)(CX*2), DX
	ADDQ   $8, SI
	CMPQ   SI, R8
	JCS    parts

	// Move the first two CRCs to the end of the third part, and add them up.
	MOVL      twoParts+32(FP), R8
	MOVL      onePart+36(FP), R9
	MOVQ      AX, X0
	MOVQ      BX, X1
	MOVQ      R8, X2
	MOVQ      R9, X3
	PCLMULQDQ $0, X2, X0
	PCLMULQDQ $0, X3, X1
	PXOR      X1, X0
	MOVQ      X0, BX
	XORL      AX, AX
	CRC32Q    BX, AX
	XORL      DX, AX

	// DI becomes the number of the remaining bytes, which is below 24.
	LEAQ   (SI)(CX*2), SI
	SUBQ   SI, DI
	TESTQ  $16, DI
	JZ     eight
	CRC32Q (SI), AX
	CRC32Q 8(SI), AX
	ADDQ   $16, SI

eight:
	TESTQ  $8, DI
	JZ     four
	CRC32Q (SI), AX
	ADDQ   $8, SI

four:
	TESTQ  $4, DI
	JZ     two
	CRC32L (SI), AX
	ADDQ   $4, SI

two:
	TESTQ  $2, DI
	JZ     one
	CRC32W (SI), AX
	ADDQ   $2, SI

one:
	TESTQ  $1, DI
	JZ     done
	CRC32B (SI), AX

done:
	NOTL AX
	MOVL AX, ret+40(FP)
	RET
