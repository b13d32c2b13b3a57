#include "textflag.h"

TEXT ·hasPCLMULQDQ(SB), NOSPLIT, $0-1
	MOVL  $1, AX
	XORL  CX, CX
	CPUID
	BTL   $1, CX
	SETCS ret+0(FP)
	RET

// FOLD multiplies both halves of a lane by their factors in X0, and adds the lane of the next block.
#define FOLD(lane, offset) \
	MOVO      lane, X5        \
	MOVOU     offset(SI), X6  \
	PCLMULQDQ $0x00, X0, lane \
	PCLMULQDQ $0x11, X0, X5   \
	PXOR      X6, lane        \
	PXOR      X5, lane

TEXT ·fold(SB), NOSPLIT, $0-40
	MOVQ  block+0(FP), DI
	MOVQ  factors+8(FP), AX
	MOVQ  p_base+16(FP), SI
	MOVQ  p_len+24(FP), CX
	MOVOU (AX), X0
	MOVOU (DI), X1
	MOVOU 16(DI), X2
	MOVOU 32(DI), X3
	MOVOU 48(DI), X4

next:
	FOLD(X1, 0)
	FOLD(X2, 16)
	FOLD(X3, 32)
	FOLD(X4, 48)
	ADDQ $64, SI
	SUBQ $64, CX
	JGT  next

	MOVOU X1, (DI)
	MOVOU X2, 16(DI)
	MOVOU X3, 32(DI)
	MOVOU X4, 48(DI)
	RET
