#include "go_asm.h"
#include "textflag.h"

#define DICT     R8
#define TEXT0    R9  // the first byte of the text
#define TEXTLEN  R10 // without its Slack
#define BUFFER   DI
#define VALUELEN R11
#define SRC      SI
#define LASTWORD R12 // the last position in src with eight bytes
#define AT       AX
#define BIT      BX
#define USED     R13 // the bits of the symbol, with the flag repeats
#define FROM     R14
#define LENGTH   R15

// PEEK sets DX to peek(src, bit), or ends the loop unless src has eight bytes there.
#define PEEK \
	MOVQ   BIT, DX         \
	SHRQ   $3, DX          \
	CMPQ   DX, LASTWORD    \
	JGT    done            \
	MOVBEQ (SRC)(DX*1), DX \
	MOVL   BIT, CX         \
	ANDL   $7, CX          \
	SHLXQ  CX, DX, DX

// func copyAVX2(d *Dictionary, buffer, src []byte, at, bit uint) (newAt, newBit uint)
TEXT ·copyAVX2(SB), NOSPLIT, $0-88
	MOVQ d+0(FP), DICT
	MOVQ Dictionary_text(DICT), TEXT0
	MOVQ (Dictionary_text+8)(DICT), TEXTLEN
	SUBQ $const_Slack, TEXTLEN
	MOVQ buffer_base+8(FP), BUFFER
	MOVQ buffer_len+16(FP), VALUELEN
	SUBQ $const_Slack, VALUELEN
	MOVQ src_base+32(FP), SRC
	MOVQ src_len+40(FP), LASTWORD
	SUBQ $8, LASTWORD
	MOVQ at+56(FP), AT
	MOVQ bit+64(FP), BIT
	PEEK
	JMP  next

	PCALIGN $32
symbol:
	// The last word still has the next code, so the step and the new word need not wait for each other.
	SHRQ    $(64-const_codeBits), DX
	MOVBLZX (Dictionary_steps+step_bits)(DICT)(DX*4), USED
	MOVBLZX (Dictionary_steps+step_length)(DICT)(DX*4), LENGTH
	MOVWLZX (Dictionary_steps+step_offset)(DICT)(DX*4), FROM
	PEEK
	MOVL    USED, CX
	NEGL    CX
	SHRXQ   CX, DX, CX
	SHLXQ   USED, DX, DX
	ADDW    CX, FROM // the position or the distance
	CMPL    LENGTH, $const_Slack
	JHI     long

	// The sign of step.bits marks a repeat. Its source must lie in the value, and any other one in the text.
	MOVQ    TEXTLEN, CX
	TESTB   USED, USED
	CMOVQMI AT, CX
	SUBQ    FROM, CX
	JLT     done
	ADDQ    BUFFER, CX
	ADDQ    TEXT0, FROM
	TESTB   USED, USED
	CMOVQMI CX, FROM

	VMOVDQU (FROM), Y0
	VMOVDQU Y0, (BUFFER)(AT*1)

copied:
	ANDL $63, USED
	ADDQ USED, BIT
	ADDQ LENGTH, AT

next:
	CMPQ AT, VALUELEN
	JLT  symbol

done:
	MOVQ AT, newAt+72(FP)
	MOVQ BIT, newBit+80(FP)
	VZEROUPPER
	RET

	// A long phrase has its length in the step. Other long copies have it in the next mediumBits or longBits.
long:
	CMPL   LENGTH, $const_mediumLength
	JCS    sized
	SUBL   $const_mediumLength, LENGTH
	IMUL3L $(const_longBits-const_mediumBits), LENGTH, CX
	ADDL   $const_mediumBits, CX
	ADDL   CX, USED
	XORL   LENGTH, LENGTH
	SHLQ   CX, DX, LENGTH
	SHLXQ  CX, DX, DX
	ADDL   $const_shortestMatch, LENGTH

	// A copy that leaves the value or its source is left to Decode.
sized:
	LEAQ  (AT)(LENGTH*1), CX
	CMPQ  CX, VALUELEN
	JGT   done
	TESTB USED, USED
	JMI   longRepeat
	LEAQ  (FROM)(LENGTH*1), CX
	CMPQ  CX, TEXTLEN
	JGT   done
	ADDQ  TEXT0, FROM
	SUBQ  AT, FROM
	JMP   longCopy

longRepeat:
	CMPQ FROM, AT
	JGT  done
	CMPQ FROM, $const_Slack // a nearer one overlaps itself within a move
	JLT  done
	NEGQ FROM
	ADDQ BUFFER, FROM

	// The source is at FROM+AT. LENGTH ends at 0 or below, so its addition takes back the bytes that were too many.
longCopy:
	VMOVDQU (FROM)(AT*1), Y0
	VMOVDQU Y0, (BUFFER)(AT*1)
	ADDQ    $32, AT
	SUBQ    $32, LENGTH
	JGT     longCopy
	JMP     copied
