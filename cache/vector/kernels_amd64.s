// The type kernels in kernels.go describes these functions.

#include "go_asm.h"
#include "textflag.h"

#define LESS_OR_EQUAL $2

// FILL sets all eight lanes of a register to 32 bits. It changes AX.
#define FILL(bits, x, y) \
	MOVL         $bits, AX \
	VMOVD        AX, x     \
	VPBROADCASTD x, y

// TOTAL64 is the function total for the float64 in y and high. It leaves the result in x, the lower half of y.
#define TOTAL64(x, y, high) \
	VADDPD       high, y, y \
	VEXTRACTF128 $1, y, X8  \
	VADDPD       X8, x, x   \
	VHADDPD      x, x, x

// TOTAL32 is the function total for the float32 in y.
#define TOTAL32(x, y) \
	VEXTRACTF128 $1, y, X8 \
	VADDPS       X8, x, x  \
	VMOVHLPS     x, x, X8  \
	VADDPS       X8, x, x  \
	VHADDPS      x, x, x

#define PRODUCTS(at, ab, bb) \
	VCVTPS2PD at(SI)(AX*4), Y4 \
	VCVTPS2PD at(DI)(AX*4), Y5 \
	VMULPD    Y5, Y4, Y4       \
	VMULPD    Y5, Y5, Y5       \
	VADDPD    Y4, ab, ab       \
	VADDPD    Y5, bb, bb

TEXT ·productsAVX2(SB), NOSPLIT, $0-64
	MOVQ  a_base+0(FP), SI
	MOVQ  a_len+8(FP), CX
	MOVQ  b_base+24(FP), DI
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1
	VPXOR Y2, Y2, Y2
	VPXOR Y3, Y3, Y3
	XORL  AX, AX
	JMP   test

loop:
	PRODUCTS(0, Y0, Y2)
	PRODUCTS(16, Y1, Y3)
	ADDQ $8, AX

test:
	CMPQ   AX, CX
	JLT    loop
	TOTAL64(X0, Y0, Y1)
	TOTAL64(X2, Y2, Y3)
	VMOVSD X0, ab+48(FP)
	VMOVSD X2, bb+56(FP)
	VZEROUPPER
	RET

#define SQUARES(at, sum) \
	VCVTPS2PD at(SI)(AX*4), Y4 \
	VCVTPS2PD at(DI)(AX*4), Y5 \
	VSUBPD    Y5, Y4, Y4       \
	VMULPD    Y4, Y4, Y4       \
	VADDPD    Y4, sum, sum

TEXT ·squaresAVX2(SB), NOSPLIT, $0-56
	MOVQ  a_base+0(FP), SI
	MOVQ  a_len+8(FP), CX
	MOVQ  b_base+24(FP), DI
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1
	XORL  AX, AX
	JMP   test

loop:
	SQUARES(0, Y0)
	SQUARES(16, Y1)
	ADDQ $8, AX

test:
	CMPQ   AX, CX
	JLT    loop
	TOTAL64(X0, Y0, Y1)
	VMOVSD X0, ret+48(FP)
	VZEROUPPER
	RET

#define BYTES(at, sum) \
	VPMOVSXBW at(DI), Y2         \
	VPMADDWD  (2*at)(SI), Y2, Y2 \
	VPADDD    Y2, sum, sum

// Each of the eight sums fits 32 bits, even at MaxDim. Their total may not.
TEXT ·dotBytesAVX2(SB), NOSPLIT, $0-64
	MOVQ  a_base+0(FP), SI
	MOVQ  a_len+8(FP), CX
	MOVQ  b_base+24(FP), DI
	MOVQ  next+48(FP), DX
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1

loop:
	PREFETCHT0 (DX)
	BYTES(0, Y0)
	BYTES(16, Y1)
	BYTES(32, Y0)
	BYTES(48, Y1)
	ADDQ       $128, SI
	ADDQ       $64, DI
	ADDQ       $64, DX
	SUBQ       $64, CX
	JGT        loop

	VPADDD       Y1, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPMOVSXDQ    X0, Y0
	VPMOVSXDQ    X1, Y1
	VPADDQ       Y1, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPADDQ       X1, X0, X0
	VPSHUFD      $0x4e, X0, X1
	VPADDQ       X1, X0, X0
	VMOVQ        X0, ret+56(FP)
	VZEROUPPER
	RET

TEXT ·widenAVX2(SB), NOSPLIT, $0-52
	MOVQ         dst_base+0(FP), DI
	MOVQ         dst_len+8(FP), CX
	MOVQ         src_base+24(FP), SI
	VBROADCASTSS scale+48(FP), Y1
	XORL         AX, AX
	JMP          test

loop:
	VPMOVSXBD (SI)(AX*1), Y0
	VCVTDQ2PS Y0, Y0
	VMULPS    Y1, Y0, Y0
	VMOVUPS   Y0, (DI)(AX*4)
	ADDQ      $8, AX

test:
	CMPQ AX, CX
	JLT  loop
	VZEROUPPER
	RET

TEXT ·narrowAVX2(SB), NOSPLIT, $0-52
	MOVQ         dst_base+0(FP), DI
	MOVQ         dst_len+8(FP), CX
	MOVQ         src_base+24(FP), SI
	VBROADCASTSS scale+48(FP), Y2
	XORL         AX, AX

loop:
	VMULPS       (SI)(AX*4), Y2, Y0
	VCVTPS2DQ    Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPACKSSDW    X1, X0, X0
	VMOVDQU      X0, (DI)(AX*2)
	ADDQ         $8, AX
	CMPQ         AX, CX
	JLT          loop
	VZEROUPPER
	RET

TEXT ·blendAVX2(SB), NOSPLIT, $0-56
	MOVQ         dst_base+0(FP), DI
	MOVQ         dst_len+8(FP), CX
	MOVQ         src_base+24(FP), SI
	VBROADCASTSS keep+48(FP), Y2
	VBROADCASTSS add+52(FP), Y3
	XORL         AX, AX
	JMP          test

loop:
	VMULPS  (DI)(AX*4), Y2, Y0
	VMULPS  (SI)(AX*4), Y3, Y1
	VADDPS  Y1, Y0, Y0
	VMOVUPS Y0, (DI)(AX*4)
	ADDQ    $8, AX

test:
	CMPQ AX, CX
	JLT  loop
	VZEROUPPER
	RET

TEXT ·magnitudeAVX2(SB), NOSPLIT, $0-28
	MOVQ  v_base+0(FP), SI
	MOVQ  v_len+8(FP), CX
	FILL(0x7fffffff, X2, Y2)
	VPXOR Y0, Y0, Y0

loop:
	VPAND   (SI), Y2, Y1
	VPAND   32(SI), Y2, Y3
	VPMAXSD Y3, Y1, Y1
	VPMAXSD Y1, Y0, Y0
	ADDQ    $64, SI
	SUBQ    $16, CX
	JGT     loop

	VEXTRACTI128 $1, Y0, X1
	VPMAXSD      X1, X0, X0
	VPSHUFD      $0x4e, X0, X1
	VPMAXSD      X1, X0, X0
	VPSHUFD      $0xb1, X0, X1
	VPMAXSD      X1, X0, X0
	VMOVSS       X0, ret+24(FP)
	VZEROUPPER
	RET

// toSign has the shifts that move bit i of lane i to the sign.
DATA toSign<>+0(SB)/8, $0x0000001e0000001f
DATA toSign<>+8(SB)/8, $0x0000001c0000001d
DATA toSign<>+16(SB)/8, $0x0000001a0000001b
DATA toSign<>+24(SB)/8, $0x0000001800000019
GLOBL toSign<>(SB), RODATA|NOPTR, $32

// SIGNS turns the lowest eight bits, which all lanes of y share, into the sign bits of the lanes. Y14 has signBit.
#define SIGNS(y) \
	VPSLLVD toSign<>(SB), y, y \
	VPAND   Y14, y, y

// PATTERNS sets Y14 to signBit. In Y9, Y10 and Y11, it sets the sign of each lane whose number has bit 0, 1 and 2.
#define PATTERNS \
	FILL(0x80000000, X14, Y14) \
	FILL(0xaa, X9, Y9)         \
	SIGNS(Y9)                  \
	FILL(0xcc, X10, Y10)       \
	SIGNS(Y10)                 \
	FILL(0xf0, X11, Y11)       \
	SIGNS(Y11)

// WITHIN combines y with its permutation in Y8. The lanes whose sign bits are set in signs get the differences.
#define WITHIN(y, signs) \
	VXORPS signs, y, y \
	VADDPS Y8, y, y

// EIGHT loads the i-th eight components into y, and applies the three levels that stay within a register.
#define EIGHT(i, y) \
	VPBROADCASTB i(DI), y               \
	SIGNS(y)                            \
	VXORPS       (32*i)(SI)(AX*1), y, y \
	VMULPS       Y13, y, y              \
	VPERMILPS    $0xb1, y, Y8           \
	WITHIN(y, Y9)                       \
	VPERMILPS    $0x4e, y, Y8           \
	WITHIN(y, Y10)                      \
	VPERM2F128   $1, y, y, Y8           \
	WITHIN(y, Y11)

// BUTTERFLY replaces a and b with their sum and difference.
#define BUTTERFLY(a, b) \
	VMOVAPS a, Y8   \
	VADDPS  b, a, a \
	VSUBPS  b, Y8, b

// STORE is like BUTTERFLY, but writes the results to low and high.
#define STORE(a, b, low, high) \
	BUTTERFLY(a, b) \
	VMOVUPS a, low  \
	VMOVUPS b, high

// ACROSS combines the i-th eight components at SI and DI.
#define ACROSS(i) \
	VMOVUPS (32*i)(SI)(AX*1), Y0 \
	VMOVUPS (32*i)(DI)(AX*1), Y1 \
	STORE(Y0, Y1, (32*i)(SI)(AX*1), (32*i)(DI)(AX*1))

TEXT ·hadamardAVX2(SB), NOSPLIT, $0-52
	MOVQ         v_base+0(FP), SI
	MOVQ         v_len+8(FP), CX
	MOVQ         flips_base+24(FP), DI
	VBROADCASTSS scale+48(FP), Y13
	PATTERNS
	SHLQ         $2, CX
	XORL         AX, AX

first: // the six levels that stay within 64 components
	EIGHT(0, Y0)
	EIGHT(1, Y1)
	EIGHT(2, Y2)
	EIGHT(3, Y3)
	EIGHT(4, Y4)
	EIGHT(5, Y5)
	EIGHT(6, Y6)
	EIGHT(7, Y7)
	BUTTERFLY(Y0, Y1)
	BUTTERFLY(Y2, Y3)
	BUTTERFLY(Y4, Y5)
	BUTTERFLY(Y6, Y7)
	BUTTERFLY(Y0, Y2)
	BUTTERFLY(Y1, Y3)
	BUTTERFLY(Y4, Y6)
	BUTTERFLY(Y5, Y7)
	STORE(Y0, Y4, (SI)(AX*1), 128(SI)(AX*1))
	STORE(Y1, Y5, 32(SI)(AX*1), 160(SI)(AX*1))
	STORE(Y2, Y6, 64(SI)(AX*1), 192(SI)(AX*1))
	STORE(Y3, Y7, 96(SI)(AX*1), 224(SI)(AX*1))
	ADDQ $8, DI
	ADDQ $256, AX
	CMPQ AX, CX
	JLT  first
	MOVQ $256, BX
	JMP  test

level: // pairs components that are BX bytes apart
	LEAQ (SI)(BX*1), DI
	XORL AX, AX

across:
	ACROSS(0)
	ACROSS(1)
	ACROSS(2)
	ACROSS(3)
	ADDQ $128, AX
	MOVQ AX, DX
	ANDQ BX, DX // skips the second halves of the pairs
	ADDQ DX, AX
	CMPQ AX, CX
	JLT  across
	ADDQ BX, BX

test:
	CMPQ BX, CX
	JLT  level
	VZEROUPPER
	RET

TEXT ·mixAVX2(SB), NOSPLIT, $0-48
	MOVQ a_base+0(FP), DI
	MOVQ a_len+8(FP), CX
	MOVQ b_base+24(FP), SI
	FILL(0x3f3504f3, X4, Y4) // 1/√2
	XORL AX, AX

loop:
	VMOVUPS (DI)(AX*4), Y0
	VMOVUPS (SI)(AX*4), Y1
	VADDPS  Y1, Y0, Y2
	VSUBPS  Y1, Y0, Y3
	VMULPS  Y4, Y2, Y2
	VMULPS  Y4, Y3, Y3
	VMOVUPS Y2, (DI)(AX*4)
	VMOVUPS Y3, (SI)(AX*4)
	ADDQ    $8, AX
	CMPQ    AX, CX
	JLT     loop
	VZEROUPPER
	RET

TEXT ·encodeAVX2(SB), NOSPLIT, $0-92
	MOVQ         signs_base+0(FP), DX
	MOVQ         v_base+24(FP), SI
	MOVQ         v_len+32(FP), CX
	MOVQ         center_base+48(FP), DI
	VBROADCASTSS scale+72(FP), Y13
	FILL(0x80000000, X14, Y14)
	VPXOR        Y0, Y0, Y0
	VPXOR        Y1, Y1, Y1
	VPXOR        Y2, Y2, Y2
	XORL         AX, AX

loop:
	VPMOVSXBD (DI)(AX*1), Y3
	VCVTDQ2PS Y3, Y3
	VMULPS    Y13, Y3, Y3
	VMOVUPS   (SI)(AX*4), Y4
	VSUBPS    Y3, Y4, Y4
	VMOVMSKPS Y4, BX
	MOVB      BX, (DX)(AX*4)
	VANDPS    Y14, Y4, Y5
	VXORPS    Y5, Y4, Y4
	VXORPS    Y5, Y3, Y3
	VMULPS    Y4, Y4, Y5
	VADDPS    Y5, Y0, Y0
	VADDPS    Y4, Y1, Y1
	VADDPS    Y3, Y2, Y2
	ADDQ      $8, AX
	CMPQ      AX, CX
	JLT       loop

	TOTAL32(X0, Y0)
	TOTAL32(X1, Y1)
	TOTAL32(X2, Y2)
	VMOVSS X0, squared+80(FP)
	VMOVSS X1, absolute+84(FP)
	VMOVSS X2, along+88(FP)
	VZEROUPPER
	RET

// CODES leaves the codes of eight components in y, and adds their terms to the sums in Y0, Y1 and Y2.
#define CODES(at, y) \
	VPMOVSXBD at(DI)(AX*1), Y3     \
	VCVTDQ2PS Y3, Y3               \
	VMULPS    Y13, Y3, Y3          \
	VMOVUPS   (4*at)(SI)(AX*4), Y4 \
	VSUBPS    Y3, Y4, Y4           \
	VMULPS    Y12, Y4, Y5          \
	VADDPS    Y11, Y5, Y5          \
	VMAXPS    Y10, Y5, Y5          \
	VMINPS    Y14, Y5, Y5          \
	VCVTPS2DQ Y5, y                \
	VCVTDQ2PS y, Y5                \
	VSUBPS    Y11, Y5, Y5          \
	VMULPS    Y5, Y4, Y4           \
	VMULPS    Y5, Y3, Y3           \
	VMULPS    Y5, Y5, Y5           \
	VADDPS    Y4, Y0, Y0           \
	VADDPS    Y3, Y1, Y1           \
	VADDPS    Y5, Y2, Y2

TEXT ·encodeDetailAVX2(SB), NOSPLIT, $0-92
	MOVQ         words_base+0(FP), DX
	MOVQ         v_base+24(FP), SI
	MOVQ         v_len+32(FP), CX
	MOVQ         center_base+48(FP), DI
	VBROADCASTSS scale+72(FP), Y13
	VBROADCASTSS gain+76(FP), Y12
	FILL(0x40f00000, X11, Y11) // midLevel
	FILL(0x41700000, X14, Y14) // topCode
	VPXOR        Y10, Y10, Y10
	VPXOR        Y0, Y0, Y0
	VPXOR        Y1, Y1, Y1
	VPXOR        Y2, Y2, Y2
	XORL         AX, AX

loop: // shifts 16 codes into the words in Y9, which are complete after every four rounds
	CODES(0, Y6)
	CODES(8, Y7)
	VPACKUSDW Y7, Y6, Y6
	VPERMQ    $0xd8, Y6, Y6
	VPSLLW    $12, Y6, Y6
	VPSRLW    $4, Y9, Y9
	VPOR      Y6, Y9, Y9
	ADDQ      $16, AX
	TESTQ     $63, AX
	JNE       loop
	VMOVDQU   Y9, (DX)
	ADDQ      $32, DX
	CMPQ      AX, CX
	JLT       loop

	TOTAL32(X0, Y0)
	TOTAL32(X1, Y1)
	TOTAL32(X2, Y2)
	VMOVSS X0, ru+80(FP)
	VMOVSS X1, cu+84(FP)
	VMOVSS X2, uu+88(FP)
	VZEROUPPER
	RET

// The total fits 32 bits, even at MaxDim.
TEXT ·dotCodesAVX2(SB), NOSPLIT, $0-44
	MOVQ  a_base+0(FP), SI
	MOVQ  a_len+8(FP), CX
	MOVQ  codes+24(FP), DI
	MOVQ  next+32(FP), DX
	FILL(0x000f000f, X9, Y9)
	VPXOR Y0, Y0, Y0

loop:
	PREFETCHT0 (DX)
	VMOVDQU    (DI), Y1
	VPSRLW     $4, Y1, Y2
	VPSRLW     $8, Y1, Y3
	VPSRLW     $12, Y1, Y4
	VPAND      Y9, Y1, Y1
	VPAND      Y9, Y2, Y2
	VPAND      Y9, Y3, Y3
	VPMADDWD   (SI), Y1, Y1
	VPMADDWD   32(SI), Y2, Y2
	VPMADDWD   64(SI), Y3, Y3
	VPMADDWD   96(SI), Y4, Y4
	VPADDD     Y2, Y1, Y1
	VPADDD     Y4, Y3, Y3
	VPADDD     Y1, Y0, Y0
	VPADDD     Y3, Y0, Y0
	ADDQ       $128, SI
	ADDQ       $32, DI
	ADDQ       $32, DX
	SUBQ       $64, CX
	JGT        loop

	VEXTRACTI128 $1, Y0, X1
	VPADDD       X1, X0, X0
	VPSHUFD      $0x4e, X0, X1
	VPADDD       X1, X0, X0
	VPSHUFD      $0xb1, X0, X1
	VPADDD       X1, X0, X0
	VMOVSS       X0, ret+40(FP)
	VZEROUPPER
	RET

// TERM sets Y2 to a component of q, with the signs in y.
#define TERM(i, y) \
	VBROADCASTSS (4*i)(SI), Y2 \
	VXORPS       y, Y2, Y2

// ROUND scales the sums in y, adds the bias, and converts them to integers.
#define ROUND(y) \
	VMULPS    Y12, y, y \
	VADDPS    Y13, y, y \
	VCVTPS2DQ y, y

TEXT ·tabulateAVX2(SB), NOSPLIT, $0-56
	MOVQ         table_base+0(FP), DI
	MOVQ         q_base+24(FP), SI
	MOVQ         q_len+32(FP), CX
	VBROADCASTSS scale+48(FP), Y12
	VBROADCASTSS bias+52(FP), Y13
	PATTERNS

loop:
	TERM(0, Y9)
	VMOVAPS      Y2, Y0
	TERM(1, Y10)
	VADDPS       Y2, Y0, Y0
	TERM(2, Y11)
	VADDPS       Y2, Y0, Y0
	VBROADCASTSS 12(SI), Y2
	VSUBPS       Y2, Y0, Y1 // the last eight entries
	VADDPS       Y2, Y0, Y0
	ROUND(Y0)
	ROUND(Y1)
	VPACKSSDW    Y1, Y0, Y0
	VPERMQ       $0xd8, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPACKUSWB    X1, X0, X0
	VMOVDQU      X0, (DI)
	ADDQ         $16, SI
	ADDQ         $16, DI
	SUBQ         $4, CX
	JGT          loop
	VZEROUPPER
	RET

// LOOKUP handles a row of signs. Y0 sums pairs of columns as words, and Y1 sums the odd columns.
#define LOOKUP(at) \
	VMOVDQU        at(SI), Y2      \
	VPSRLW         $4, Y2, Y3      \
	VPAND          Y9, Y2, Y2      \
	VPAND          Y9, Y3, Y3      \
	VBROADCASTI128 at(DI), Y4      \
	VBROADCASTI128 (at+16)(DI), Y5 \
	VPSHUFB        Y2, Y4, Y2      \
	VPSHUFB        Y3, Y5, Y3      \
	VPADDB         Y3, Y2, Y2      \
	VPADDW         Y2, Y0, Y0      \
	VPSRLW         $8, Y2, Y2      \
	VPADDW         Y2, Y1, Y1

// BOUND turns the sums of the i-th eight lanes into bounds, and adds their bits to the mask in AX.
#define BOUND(sums, i) \
	VPMOVZXWD sums, Y2                          \
	VCVTDQ2PS Y2, Y2                            \
	VMULPS    Y10, Y2, Y2                       \
	VADDPS    Y11, Y2, Y2                       \
	VMULPS    (block_factor+32*i)(BX), Y2, Y2   \
	VADDPS    (block_offset+32*i)(BX), Y12, Y3  \
	VSUBPS    Y2, Y3, Y3                        \
	VMULPS    (block_spread+32*i)(BX), Y13, Y2  \
	VSUBPS    Y2, Y3, Y3                        \
	VMOVUPS   Y3, (estimator_bounds+32*i)(R8)   \
	VCMPPS    LESS_OR_EQUAL, Y14, Y3, Y3        \
	VMOVMSKPS Y3, CX                            \
	SHLL      $(8*i), CX                        \
	ORL       CX, AX

TEXT ·scanAVX2(SB), NOSPLIT, $0-28
	MOVQ       e+0(FP), R8
	MOVQ       b+8(FP), BX
	MOVQ       next+16(FP), DX
	MOVQ       estimator_table(R8), DI
	MOVQ       (estimator_table+8)(R8), CX
	LEAQ       block__size(BX), SI
	FILL(0x0f0f0f0f, X9, Y9)
	VPXOR      Y0, Y0, Y0
	VPXOR      Y1, Y1, Y1
	PREFETCHT0 (DX)
	PREFETCHT0 64(DX)
	PREFETCHT0 128(DX)
	PREFETCHT0 192(DX)
	PREFETCHT0 256(DX)
	PREFETCHT0 320(DX)
	PREFETCHT0 384(DX)
	PREFETCHT0 448(DX)

loop:
	PREFETCHT0 block__size(DX)
	LOOKUP(0)
	LOOKUP(32)
	ADDQ       $64, SI
	ADDQ       $64, DI
	ADDQ       $64, DX
	SUBQ       $64, CX
	JGT        loop

	VPSLLW       $8, Y1, Y2
	VPSUBW       Y2, Y0, Y0 // leaves the sums of the even columns
	VBROADCASTSS estimator_step(R8), Y10
	VBROADCASTSS estimator_base(R8), Y11
	VBROADCASTSS estimator_offset(R8), Y12
	VBROADCASTSS estimator_margin(R8), Y13
	VBROADCASTSS estimator_limit(R8), Y14
	VEXTRACTI128 $1, Y0, X4
	VEXTRACTI128 $1, Y1, X5
	XORL         AX, AX
	BOUND(X0, 0)
	BOUND(X4, 1)
	BOUND(X1, 2)
	BOUND(X5, 3)
	MOVL         AX, ret+24(FP)
	VZEROUPPER
	RET
