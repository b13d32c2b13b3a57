// The type kernels in kernels.go describes these functions.

#include "go_asm.h"
#include "textflag.h"

// The predicates of VCMPPS that are used here.
#define LESS_OR_EQUAL $2
#define UNORDERED $3

// FILL sets all eight lanes of a register to 32 bits. It changes AX.
#define FILL(bits, x, y) \
	MOVL         $bits, AX \
	VMOVD        AX, x     \
	VPBROADCASTD x, y

// ACCUMULATE adds the two halves of Y1, and then adds that to the four sums in X0.
#define ACCUMULATE \
	VEXTRACTF128 $1, Y1, X2 \
	VADDPS       X2, X1, X1 \
	VADDPS       X1, X0, X0

TEXT ·productsAVX2(SB), NOSPLIT, $0-72
	MOVQ   a_base+0(FP), SI
	MOVQ   a_len+8(FP), CX
	MOVQ   b_base+24(FP), DI
	MOVQ   next+48(FP), DX
	VXORPS X0, X0, X0
	XORL   AX, AX
	JMP    test

loop:
	PREFETCHT0 (DX)(AX*4)
	VMOVUPS    (SI)(AX*4), Y1
	VMULPS     (DI)(AX*4), Y1, Y1
	ACCUMULATE
	ADDQ       $8, AX

test:
	CMPQ    AX, CX
	JLT     loop
	LEAQ    s0+56(FP), AX
	VMOVUPS X0, (AX)
	VZEROUPPER
	RET

TEXT ·squaresAVX2(SB), NOSPLIT, $0-72
	MOVQ   a_base+0(FP), SI
	MOVQ   a_len+8(FP), CX
	MOVQ   b_base+24(FP), DI
	MOVQ   next+48(FP), DX
	VXORPS X0, X0, X0
	XORL   AX, AX
	JMP    test

loop:
	PREFETCHT0 (DX)(AX*4)
	VMOVUPS    (SI)(AX*4), Y1
	VSUBPS     (DI)(AX*4), Y1, Y1
	VMULPS     Y1, Y1, Y1
	ACCUMULATE
	ADDQ       $8, AX

test:
	CMPQ    AX, CX
	JLT     loop
	LEAQ    s0+56(FP), AX
	VMOVUPS X0, (AX)
	VZEROUPPER
	RET

TEXT ·signsAVX2(SB), NOSPLIT, $0-72
	MOVQ words_base+0(FP), DX
	MOVQ a_base+24(FP), SI
	MOVQ a_len+32(FP), CX
	MOVQ b_base+48(FP), DI
	XORL AX, AX
	JMP  test

loop:
	VMOVUPS   (SI)(AX*4), Y0
	VSUBPS    (DI)(AX*4), Y0, Y0
	VMOVMSKPS Y0, BX
	MOVB      BX, (DX)
	INCQ      DX
	ADDQ      $8, AX

test:
	CMPQ AX, CX
	JLT  loop
	VZEROUPPER
	RET

// nibbleBits has the number of bits that are set in each value from 0 to 15.
DATA nibbleBits<>+0(SB)/8, $0x0302020102010100
DATA nibbleBits<>+8(SB)/8, $0x0403030203020201
GLOBL nibbleBits<>(SB), RODATA|NOPTR, $16

// COUNT adds to each byte of sum the number of bits in which that byte of four words differs from Y2. Y13 has
// nibbleBits, and Y14 the mask of the low nibbles.
#define COUNT(words, sum) \
	VPXOR   words, Y2, Y3 \
	VPSRLW  $4, Y3, Y4    \
	VPAND   Y14, Y3, Y3   \
	VPAND   Y14, Y4, Y4   \
	VPSHUFB Y3, Y13, Y3   \
	VPSHUFB Y4, Y13, Y4   \
	VPADDB  Y3, Y4, Y3    \
	VPADDB  Y3, sum, sum

TEXT ·countDifferentAVX2(SB), NOSPLIT, $0-64
	MOVQ           counts+0(FP), DI
	MOVQ           signs_base+8(FP), SI
	MOVQ           query_base+32(FP), DX
	MOVQ           query_len+40(FP), CX
	MOVQ           next+56(FP), R9
	VPXOR          Y12, Y12, Y12
	VBROADCASTI128 nibbleBits<>(SB), Y13
	FILL(0x0f0f0f0f, X14, Y14)
	XORL           AX, AX

documents: // eight, from AX on
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1
	LEAQ  (SI)(AX*8), R8
	XORL  BX, BX

word:
	PREFETCHT1   (R9)
	ADDQ         $64, R9
	VPBROADCASTQ (DX)(BX*8), Y2
	COUNT(0(R8), Y0)
	COUNT(32(R8), Y1)
	ADDQ         $(8*const_pageDocs), R8
	INCQ         BX
	CMPQ         BX, CX
	JLT          word

	VPSADBW Y12, Y0, Y0       // sums the bytes of each document
	VPSADBW Y12, Y1, Y1
	VSHUFPS $0x88, Y1, Y0, Y0 // has the documents 0 1 4 5 2 3 6 7
	VPERMQ  $0xd8, Y0, Y0
	VPADDD  (DI)(AX*4), Y0, Y0
	VMOVDQU Y0, (DI)(AX*4)
	ADDQ    $8, AX
	CMPQ    AX, $const_pageDocs
	JLT     documents
	VZEROUPPER
	RET

// COSINES loads the cosines of four documents. Single loads are faster than VGATHERDPS on many processors.
#define COSINES(first, x) \
	MOVL      (4*first)(SI)(AX*4), R8    \
	MOVL      (4*first+4)(SI)(AX*4), R9  \
	MOVL      (4*first+8)(SI)(AX*4), R10 \
	MOVL      (4*first+12)(SI)(AX*4), R11 \
	VMOVSS    (CX)(R8*4), x              \
	VINSERTPS $0x10, (CX)(R9*4), x, x    \
	VINSERTPS $0x20, (CX)(R10*4), x, x   \
	VINSERTPS $0x30, (CX)(R11*4), x, x

TEXT ·boundAVX2(SB), NOSPLIT, $0-24
	MOVQ         distances+0(FP), DI
	MOVQ         e+8(FP), SI
	MOVQ         p+16(FP), DX
	MOVQ         page_sketches(DX), BX
	MOVQ         estimator_cosines(SI), CX
	VBROADCASTSS estimator_base(SI), Y10
	VBROADCASTSS estimator_weight(SI), Y11
	MOVQ         estimator_next(SI), R12
	MOVQ         page_sketches(R12), R13
	MOVQ         sketches_centre(R13), R15
	LEAQ         estimator_different(SI), SI
	VPXOR        Y12, Y12, Y12
	FILL(0xff800000, X13, Y13) // minus infinity
	XORL         AX, AX

loop:
	PREFETCHT0 page_slots(R12)(AX*2)
	PREFETCHT0 sketches_length(R13)(AX*8) // and the offsets, which follow
	PREFETCHT0 (R15)(AX*8)
	COSINES(0, X0)
	COSINES(4, X1)
	VINSERTF128 $1, X1, Y0, Y0
	VMULPS      sketches_length(BX)(AX*4), Y11, Y1
	VMULPS      Y0, Y1, Y1
	VADDPS      sketches_offset(BX)(AX*4), Y10, Y0
	VSUBPS      Y1, Y0, Y0

	VSUBPS    Y0, Y0, Y1 // is NaN unless the distance is finite
	VCMPPS    UNORDERED, Y1, Y1, Y1
	VBLENDVPS Y1, Y13, Y0, Y0
	VPMOVZXWD page_slots(DX)(AX*2), Y1
	VPCMPEQD  Y12, Y1, Y1
	VORPS     Y1, Y0, Y0 // skip has all bits
	VMOVUPS   Y0, (DI)(AX*4)
	ADDQ      $8, AX
	CMPQ      AX, $const_pageDocs
	JLT       loop
	VZEROUPPER
	RET

TEXT ·leastAVX2(SB), NOSPLIT, $0-12
	MOVQ distances+0(FP), SI
	FILL(0x7f800000, X0, Y0) // infinity
	XORL AX, AX

loop:
	VMOVUPS (SI)(AX*4), Y1
	VMINPS  Y0, Y1, Y0 // keeps Y0 where Y1 is NaN
	ADDQ    $8, AX
	CMPQ    AX, $const_groupDocs
	JLT     loop

	VEXTRACTF128 $1, Y0, X1
	VMINPS       X1, X0, X0
	VMOVHLPS     X0, X0, X1
	VMINPS       X1, X0, X0
	VMOVSHDUP    X0, X1
	VMINSS       X1, X0, X0
	VZEROUPPER
	MOVSS        X0, ret+8(FP)
	RET

TEXT ·firstWithinAVX2(SB), NOSPLIT, $0-40
	MOVQ         distances_base+0(FP), SI
	MOVQ         distances_len+8(FP), CX
	VBROADCASTSS limit+24(FP), Y0
	MOVQ         $-8, AX

loop:
	ADDQ      $8, AX
	CMPQ      AX, CX
	JGE       done
	VMOVUPS   (SI)(AX*4), Y1
	VCMPPS    LESS_OR_EQUAL, Y0, Y1, Y1
	VMOVMSKPS Y1, BX
	TESTL     BX, BX
	JEQ       loop
	BSFL      BX, BX
	ADDQ      BX, AX

done:
	MOVQ AX, ret+32(FP)
	VZEROUPPER
	RET
