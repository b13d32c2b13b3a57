#include "textflag.h"

// PRODUCTS adds the products of 32 bytes at other with those in Y4 to sum. Y5 has the magnitudes of Y4, and Y14 has ones.
// VPMADDUBSW needs one unsigned operand, so the signs of Y4 move to the other one.
#define PRODUCTS(other, sum) \
	VMOVDQU    other, Y6  \
	VPSIGNB    Y4, Y6, Y6 \
	VPMADDUBSW Y6, Y5, Y6 \
	VPMADDWD   Y14, Y6, Y6 \
	VPADDD     Y6, sum, sum

// func distancesAVX2(dst []int32, row []int8, norm int32, rows *int8, norms *int32)
TEXT ·distancesAVX2(SB), NOSPLIT, $0-72
	MOVQ         dst_base+0(FP), DI
	MOVQ         dst_len+8(FP), CX
	MOVQ         row_base+24(FP), SI
	MOVQ         row_len+32(FP), DX
	MOVL         norm+48(FP), AX
	MOVQ         rows+56(FP), R8
	MOVQ         norms+64(FP), R9
	VMOVD        AX, X13
	VPBROADCASTD X13, X13
	VPCMPEQW     Y14, Y14, Y14
	VPSRLW       $15, Y14, Y14
	LEAQ         (DX)(DX*2), R10

four:
	CMPQ  CX, $4
	JB    one
	VPXOR Y0, Y0, Y0
	VPXOR Y1, Y1, Y1
	VPXOR Y2, Y2, Y2
	VPXOR Y3, Y3, Y3
	XORQ  BX, BX

fourLoop:
	VMOVDQU (SI)(BX*1), Y4
	VPABSB  Y4, Y5
	PRODUCTS((R8), Y0)
	PRODUCTS((R8)(DX*1), Y1)
	PRODUCTS((R8)(DX*2), Y2)
	PRODUCTS((R8)(R10*1), Y3)
	ADDQ    $32, R8
	ADDQ    $32, BX
	CMPQ    BX, DX
	JB      fourLoop

	VPHADDD      Y1, Y0, Y0
	VPHADDD      Y3, Y2, Y2
	VPHADDD      Y2, Y0, Y0
	VEXTRACTI128 $1, Y0, X1
	VPADDD       X1, X0, X0
	VPADDD       X0, X0, X0
	VPADDD       (R9), X13, X1
	VPSUBD       X0, X1, X1
	VMOVDQU      X1, (DI)
	ADDQ         R10, R8
	ADDQ         $16, R9
	ADDQ         $16, DI
	SUBQ         $4, CX
	JMP          four

one:
	TESTQ CX, CX
	JZ    done
	VPXOR Y0, Y0, Y0
	XORQ  BX, BX

oneLoop:
	VMOVDQU (SI)(BX*1), Y4
	VPABSB  Y4, Y5
	PRODUCTS((R8), Y0)
	ADDQ    $32, R8
	ADDQ    $32, BX
	CMPQ    BX, DX
	JB      oneLoop

	VEXTRACTI128 $1, Y0, X1
	VPADDD       X1, X0, X0
	VPHADDD      X0, X0, X0
	VPHADDD      X0, X0, X0
	VMOVD        X0, R11
	MOVL         (R9), BX
	ADDL         AX, BX
	SUBL         R11, BX
	SUBL         R11, BX
	MOVL         BX, (DI)
	ADDQ         $4, R9
	ADDQ         $4, DI
	DECQ         CX
	JMP          one

done:
	VZEROUPPER
	RET
