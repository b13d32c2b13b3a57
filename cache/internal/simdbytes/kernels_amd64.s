#include "go_asm.h"
#include "textflag.h"

TEXT ·cpuid(SB), NOSPLIT, $0-20
	MOVL leaf+0(FP), AX
	XORL CX, CX
	CPUID
	MOVL AX, a+8(FP)
	MOVL BX, b+12(FP)
	MOVL CX, c+16(FP)
	RET

TEXT ·xgetbv(SB), NOSPLIT, $0-4
	XORL CX, CX
	XGETBV
	MOVL AX, ret+0(FP)
	RET

// FILL sets all eight lanes of a register to 32 bits. It changes AX.
#define FILL(bits, x, y) \
	MOVL         $bits, AX \
	VMOVD        AX, x     \
	VPBROADCASTD x, y

// TOTAL adds the four words of Y0, into AX.
#define TOTAL \
	VEXTRACTI128 $1, Y0, X1 \
	VPADDQ       X1, X0, X0 \
	VPSRLDQ      $8, X0, X1 \
	VPADDQ       X1, X0, X0 \
	VMOVQ        X0, AX

// nibbleBits has the number of bits that are set in each value from 0 to 15.
DATA nibbleBits<>+0(SB)/8, $0x0302020102010100
DATA nibbleBits<>+8(SB)/8, $0x0403030203020201
GLOBL nibbleBits<>(SB), RODATA|NOPTR, $16

// ONES counts the ones in each byte of a vector. Y13 has nibbleBits, and Y14 the mask of the low nibbles.
#define ONES(at, y) \
	VMOVDQU at(SI), y   \
	VPSRLW  $4, y, Y5   \
	VPAND   Y14, y, y   \
	VPAND   Y14, Y5, Y5 \
	VPSHUFB y, Y13, y   \
	VPSHUFB Y5, Y13, Y5 \
	VPADDB  Y5, y, y

TEXT ·countOnesAVX2(SB), NOSPLIT, $0-32
	MOVQ           b_base+0(FP), SI
	MOVQ           b_len+8(FP), CX
	VPXOR          Y0, Y0, Y0
	VPXOR          Y12, Y12, Y12
	VBROADCASTI128 nibbleBits<>(SB), Y13
	FILL(0x0f0f0f0f, X14, Y14)

loop:
	PREFETCHT0 2048(SI)
	PREFETCHT0 2112(SI)
	ONES(0, Y1)
	ONES(32, Y2)
	ONES(64, Y3)
	ONES(96, Y4)
	VPADDB     Y2, Y1, Y1
	VPADDB     Y4, Y3, Y3
	VPADDB     Y3, Y1, Y1
	VPSADBW    Y12, Y1, Y1
	VPADDQ     Y1, Y0, Y0
	ADDQ       $const_stride, SI
	SUBQ       $const_stride, CX
	JGT        loop
	TOTAL
	MOVQ       AX, ret+24(FP)
	VZEROUPPER
	RET

#define COMBINE(operation, at) \
	VMOVDQU   at(SI)(AX*1), Y0     \
	operation at(DX)(AX*1), Y0, Y0 \
	VMOVDQU   Y0, at(DI)(AX*1)

TEXT ·andAVX2(SB), NOSPLIT, $0-72
	MOVQ dst_base+0(FP), DI
	MOVQ dst_len+8(FP), CX
	MOVQ a_base+24(FP), SI
	MOVQ b_base+48(FP), DX
	XORL AX, AX

loop:
	COMBINE(VPAND, 0)
	COMBINE(VPAND, 32)
	COMBINE(VPAND, 64)
	COMBINE(VPAND, 96)
	ADDQ $const_stride, AX
	CMPQ AX, CX
	JLT  loop
	VZEROUPPER
	RET

TEXT ·orAVX2(SB), NOSPLIT, $0-72
	MOVQ dst_base+0(FP), DI
	MOVQ dst_len+8(FP), CX
	MOVQ a_base+24(FP), SI
	MOVQ b_base+48(FP), DX
	XORL AX, AX

loop:
	COMBINE(VPOR, 0)
	COMBINE(VPOR, 32)
	COMBINE(VPOR, 64)
	COMBINE(VPOR, 96)
	ADDQ $const_stride, AX
	CMPQ AX, CX
	JLT  loop
	VZEROUPPER
	RET

TEXT ·notAVX2(SB), NOSPLIT, $0-48
	MOVQ     dst_base+0(FP), DI
	MOVQ     dst_len+8(FP), CX
	MOVQ     a_base+24(FP), SI
	VPCMPEQB Y1, Y1, Y1
	XORL     AX, AX

loop:
	VPXOR   (SI)(AX*1), Y1, Y0
	VMOVDQU Y0, (DI)(AX*1)
	ADDQ    $32, AX
	CMPQ    AX, CX
	JLT     loop
	VZEROUPPER
	RET

// triples spreads 24 bytes over eight lanes. The lower half of its operand has the bytes 0 to 15, and the upper half 8
// to 23, so that nothing behind them is read.
DATA triples<>+0(SB)/8, $0x8005040380020100
DATA triples<>+8(SB)/8, $0x800b0a0980080706
DATA triples<>+16(SB)/8, $0x8009080780060504
DATA triples<>+24(SB)/8, $0x800f0e0d800c0b0a
GLOBL triples<>(SB), RODATA|NOPTR, $32

// SPREAD keeps the bits of Y0 in the mask low, and shifts others into the mask high.
#define SPREAD(shift, low, high) \
	VPSLLD $shift, Y0, Y1 \
	VPAND  low, Y0, Y0    \
	VPAND  high, Y1, Y1   \
	VPOR   Y1, Y0, Y0

TEXT ·raiseSextetsAVX2(SB), NOSPLIT, $0-48
	MOVQ    dst_base+0(FP), DI
	MOVQ    dst_len+8(FP), CX
	MOVQ    packed_base+24(FP), SI
	VMOVDQU triples<>(SB), Y10
	FILL(0x00000fff, X11, Y11)
	FILL(0x0fff0000, X12, Y12)
	FILL(0x003f003f, X13, Y13)
	FILL(0x3f003f00, X14, Y14)

loop:
	VMOVDQU     (SI), X0
	VINSERTI128 $1, 8(SI), Y0, Y0
	VPSHUFB     Y10, Y0, Y0
	SPREAD(4, Y11, Y12)
	SPREAD(2, Y13, Y14)
	VPMAXUB     (DI), Y0, Y0
	VMOVDQU     Y0, (DI)
	ADDQ        $24, SI
	ADDQ        $32, DI
	SUBQ        $32, CX
	JGT         loop
	VZEROUPPER
	RET

// TALLY increments the counters where Y4 has the value. A comparison gives -1 there.
#define TALLY(value, counters) \
	VPCMPEQB value, Y4, Y5 \
	VPSUBB   Y5, counters, counters

// GATHER sums counters into 16 bits of the words of Y0. Y4 is zero.
#define GATHER(counters, shift) \
	VPSADBW Y4, counters, Y5 \
	VPSLLQ  $shift, Y5, Y5   \
	VPOR    Y5, Y0, Y0

TEXT ·tallyAVX2(SB), NOSPLIT, $0-24
	MOVQ         b+0(FP), SI
	MOVBLZX      first+8(FP), AX
	VMOVD        AX, X10
	VPBROADCASTB X10, Y10
	FILL(0x01010101, X4, Y4)
	VPADDB       Y4, Y10, Y11
	VPADDB       Y4, Y11, Y12
	VPADDB       Y4, Y12, Y13
	VPXOR        Y0, Y0, Y0
	VPXOR        Y1, Y1, Y1
	VPXOR        Y2, Y2, Y2
	VPXOR        Y3, Y3, Y3
	XORL         AX, AX

loop:
	VMOVDQU (SI)(AX*1), Y4
	TALLY(Y10, Y0)
	TALLY(Y11, Y1)
	TALLY(Y12, Y2)
	TALLY(Y13, Y3)
	ADDQ    $32, AX
	CMPQ    AX, $const_tallied
	JLT     loop

	VPXOR   Y4, Y4, Y4
	VPSADBW Y4, Y0, Y0
	GATHER(Y1, 16)
	GATHER(Y2, 32)
	GATHER(Y3, 48)
	TOTAL
	MOVQ    AX, ret+16(FP)
	VZEROUPPER
	RET
