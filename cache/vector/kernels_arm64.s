// The type kernels in kernels.go describes these functions.

#include "textflag.h"

// LOOKUP handles half a row of signs, with the tables in V6 and V7. It adds to the sums of the 16 columns.
#define LOOKUP(signs, low, high) \
	VUSHR   $4, signs.B16, V8.B16          \
	VAND    V9.B16, signs.B16, signs.B16   \
	VTBL    signs.B16, [V6.B16], signs.B16 \
	VTBL    V8.B16, [V7.B16], V8.B16       \
	VADD    V8.B16, signs.B16, signs.B16   \
	VUADDW  signs.B8, low.H8, low.H8       \
	VUADDW2 signs.B16, high.H8, high.H8

// sumColumnsNEON is the first half of scan.
TEXT ·sumColumnsNEON(SB), NOSPLIT, $0-56
	MOVD  sums+0(FP), R0
	MOVD  signs_base+8(FP), R1
	MOVD  signs_len+16(FP), R3
	MOVD  table_base+32(FP), R2
	VMOVI $0, V0.B16
	VMOVI $0, V1.B16
	VMOVI $0, V2.B16
	VMOVI $0, V3.B16
	VMOVI $15, V9.B16

loop:
	VLD1.P 32(R1), [V4.B16, V5.B16]
	VLD1.P 32(R2), [V6.B16, V7.B16]
	LOOKUP(V4, V0, V1)
	LOOKUP(V5, V2, V3)
	SUBS   $32, R3
	BGT    loop
	VST1   [V0.H8, V1.H8, V2.H8, V3.H8], (R0)
	RET

// WIDEN_ADD adds the four sums in v to the two in V4.
#define WIDEN_ADD(v) \
	VSXTL  v.S2, V5.D2         \
	VSXTL2 v.S4, V6.D2         \
	VADD   V5.D2, V4.D2, V4.D2 \
	VADD   V6.D2, V4.D2, V4.D2

TEXT ·dotBytesNEON(SB), NOSPLIT, $0-64
	MOVD  a_base+0(FP), R0
	MOVD  a_len+8(FP), R3
	MOVD  b_base+24(FP), R1
	VMOVI $0, V0.B16
	VMOVI $0, V1.B16
	VMOVI $0, V2.B16
	VMOVI $0, V3.B16

loop:
	VLD1.P  32(R0), [V4.H8, V5.H8]
	VLD1.P  16(R1), [V6.B16]
	VSXTL2  V6.B16, V7.H8
	VSXTL   V6.B8, V6.H8
	VSMLAL  V4.H4, V6.H4, V0.S4
	VSMLAL2 V4.H8, V6.H8, V1.S4
	VSMLAL  V5.H4, V7.H4, V2.S4
	VSMLAL2 V5.H8, V7.H8, V3.S4
	SUBS    $16, R3
	BGT     loop

	VMOVI $0, V4.B16
	WIDEN_ADD(V0)
	WIDEN_ADD(V1)
	WIDEN_ADD(V2)
	WIDEN_ADD(V3)
	VMOV  V4.D[0], R0
	VMOV  V4.D[1], R1
	ADD   R1, R0
	MOVD  R0, ret+56(FP)
	RET
