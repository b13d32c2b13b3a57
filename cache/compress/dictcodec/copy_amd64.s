#include "go_asm.h"
#include "textflag.h"

// PEEK sets DX to peek(src, bit), or ends the loop unless src has eight bytes there.
#define PEEK \
	MOVQ   BX, DX         \
	SHRQ   $3, DX         \
	CMPQ   DX, R12        \
	JGT    done           \
	MOVQ   (SI)(DX*1), DX \
	BSWAPQ DX             \
	MOVL   BX, CX         \
	ANDL   $7, CX         \
	SHLQ   CX, DX

// func copySSE2(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)
TEXT ·copySSE2(SB), NOSPLIT, $0-88
	MOVQ d+0(FP), R8
	MOVQ Dictionary_text(R8), R9
	MOVQ (Dictionary_text+8)(R8), R10
	SUBQ $const_Slack, R10            // the last position in the text
	MOVQ buffer_base+8(FP), DI
	MOVQ buffer_len+16(FP), R11
	SUBQ $const_Slack, R11            // the end of the value
	MOVQ src_base+32(FP), SI
	MOVQ src_len+40(FP), R12
	SUBQ $8, R12                      // the last word of src
	MOVQ at+56(FP), AX
	MOVQ bit+64(FP), BX
	PEEK

symbol:
	CMPQ AX, R11
	JGE  done

	// The last word still has the next code, so the step and the new word need not wait for each other.
	SHRQ $(64-const_codeBits), DX
	MOVL Dictionary_steps(R8)(DX*4), R13
	PEEK
	MOVL R13, CX                         // step.bits
	XORL R14, R14
	SHLQ CX, DX, R14
	SHLQ CX, DX

	MOVWLZX R13, R15
	SHRL    $8, R15            // step.length
	CMPL    R15, $const_Slack
	JHI     done
	SHRL    $16, R13           // step.offset
	ADDL    R14, R13
	MOVWLZX R13, R14           // the position or the distance

	// The sign of step.bits marks a repeat. Its source must lie in the value, and any other one in the text.
	MOVQ    R10, R13
	TESTB   CX, CX
	CMOVQMI AX, R13
	CMPQ    R14, R13
	JGT     done
	LEAQ    (DI)(AX*1), R13
	SUBQ    R14, R13
	ADDQ    R9, R14
	TESTB   CX, CX
	CMOVQMI R13, R14

	MOVOU (R14), X0
	MOVOU 16(R14), X1
	MOVOU X0, (DI)(AX*1)
	MOVOU X1, 16(DI)(AX*1)
	ANDL  $63, CX
	ADDQ  CX, BX
	ADDQ  R15, AX
	JMP   symbol

done:
	MOVQ AX, newAt+72(FP)
	MOVQ BX, newBit+80(FP)
	RET
