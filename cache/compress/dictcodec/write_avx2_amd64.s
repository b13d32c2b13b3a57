#include "go_asm.h"
#include "textflag.h"

// writeAVX2 follows writePortable step by step, and the comments name the functions of encode.go. Positions are
// pointers here. BX, CX, DX and SI are temporary, and the frame has these variables:
//
//	end        the end of the value
//	lastWord   its last position with eight bytes
//	most       the length of the longest possible match at AT
//	textEnd    the end of the searched text
//	lastOut    the last position in out with eight bytes
#define DICT     R8
#define TEXT0    R9  // the first byte of the text
#define START    R10 // the first byte without a symbol
#define AT       AX  // the start of the match
#define FROM     R13 // its source
#define LENGTH   R14 // 0: there is no match yet
#define DISTANCE R15 // 0: the match is in the text
#define OUT      DI
#define BITS     R11 // the last ones that were written, at the low end
#define HELD     R12 // how many of them belong to the byte at OUT

#define MULTIPLIER $0x9E3779B97F4A7C15 // of hash

// COMMON sets CX to the number of equal bytes at AT and BX, up to SI. Y0 has the first 32 bytes at AT.
// The increment turns the bit of the first mismatch into the lowest one, or the mask into 0 if there is none.
#define COMMON(more, done) \
	XORL      CX, CX       \
	VPCMPEQB  (BX), Y0, Y1 \
	VPMOVMSKB Y1, DX       \
	INCL      DX           \
	JZ        more         \
	TZCNTL    DX, CX       \
done:                      \
	CMPQ      CX, SI       \
	CMOVQGT   SI, CX

// MORE is the rest of COMMON, for 32 bytes or more. It stands apart, so that the usual case takes no jump.
#define MORE(more, done) \
more:                            \
	ADDL      $32, CX            \
	CMPQ      CX, SI             \
	JGE       done               \
	VMOVDQU   (AT)(CX*1), Y1     \
	VPCMPEQB  (BX)(CX*1), Y1, Y1 \
	VPMOVMSKB Y1, DX             \
	INCL      DX                 \
	JZ        more               \
	TZCNTL    DX, DX             \
	ADDL      DX, CX             \
	JMP       done

// BEGIN prepares the comparisons at AT.
#define BEGIN \
	VMOVDQU (AT), Y0                \
	MOVQ    end-8(SP), SI           \
	SUBQ    AT, SI                  \
	MOVL    $const_longestMatch, CX \
	CMPQ    SI, CX                  \
	CMOVQGT CX, SI                  \
	MOVQ    SI, most-16(SP)

// TEXTLIMIT sets SI to the longest possible match at BX in the text.
#define TEXTLIMIT \
	MOVQ    textEnd-24(SP), SI \
	SUBQ    BX, SI             \
	CMPQ    SI, most-16(SP)    \
	CMOVQGT most-16(SP), SI

// PHRASE sets CX to the only symbol that can have the phrase in a register.
#define PHRASE(p) \
	MOVQ    MULTIPLIER, CX             \
	IMULQ   p, CX                      \
	SHRQ    $(64-const_phraseBits), CX \
	MOVWLZX Dictionary_phrases(DICT)(CX*2), CX

// PUT writes the CX bits in BX, or returns if out is full.
#define PUT \
	CMPQ   OUT, lastOut-32(SP) \
	JHI    done                \
	SHLXQ  CX, BITS, BITS      \
	ORQ    BX, BITS            \
	ADDL   HELD, CX            \
	MOVL   CX, HELD            \
	NEGL   CX                  \
	SHLXQ  CX, BITS, BX        \
	MOVBEQ BX, (OUT)           \
	MOVL   HELD, CX            \
	SHRL   $3, CX              \
	ADDQ   CX, OUT             \
	ANDL   $7, HELD

// func writeAVX2(d *Dictionary, recent *[4096]uint16, value []byte, at int, out []byte, w *bitWriter)
TEXT ·writeAVX2(SB), NOSPLIT, $40-80
	MOVQ  d+0(FP), DICT
	MOVQ  Dictionary_searched(DICT), TEXT0
	MOVQ  (Dictionary_searched+8)(DICT), BX
	ADDQ  TEXT0, BX
	MOVQ  BX, textEnd-24(SP)
	MOVQ  value_base+16(FP), START
	MOVQ  value_len+24(FP), BX
	ADDQ  START, BX
	MOVQ  BX, end-8(SP)
	SUBQ  $8, BX
	MOVQ  BX, lastWord-40(SP)
	ADDQ  at+40(FP), START
	MOVQ  out_base+48(FP), OUT
	MOVQ  out_len+56(FP), BX
	LEAQ  -8(OUT)(BX*1), BX
	MOVQ  BX, lastOut-32(SP)
	MOVQ  w+72(FP), BX
	ADDQ  bitWriter_bytes(BX), OUT
	MOVQ  bitWriter_held(BX), HELD
	MOVQ  bitWriter_word(BX), BITS
	MOVQ  HELD, CX
	ROLQ  CX, BITS

find:
	MOVQ START, AT
	XORL LENGTH, LENGTH

	// find: DX gets the next four bytes, and FROM their position in the text, if it has them.
probe:
	CMPQ    AT, lastWord-40(SP)
	JHI     rest
	MOVL    (AT), DX
	IMUL3L  $0x7F4A7C15, DX, BX // the upper half of hash(word << 32)
	MOVBLZX Dictionary_shift(DICT), CX
	SHRXL   CX, BX, CX
	MOVQ    Dictionary_short(DICT), FROM
	MOVWLZX (FROM)(CX*2), FROM

	// DISTANCE leads to their last position in the value. It is 0 if that is before the value, or has other bytes.
	SHRL    $(32-const_recentBits), BX
	MOVQ    recent+8(FP), CX
	MOVQ    AT, SI
	SUBQ    value_base+16(FP), SI
	MOVL    SI, DISTANCE
	SUBW    (CX)(BX*2), DISTANCE
	MOVW    SI, (CX)(BX*2)
	MOVWLZX DISTANCE, DISTANCE
	CMPQ    DISTANCE, SI
	CMOVQGT LENGTH, DISTANCE
	MOVQ    AT, BX
	SUBQ    DISTANCE, BX
	CMPL    DX, (BX)
	CMOVQNE LENGTH, DISTANCE

	CMPL  DX, (TEXT0)(FROM*1)
	JEQ   inText
	TESTL DISTANCE, DISTANCE
	JNZ   onlyRepeat

	// The steps grow while nothing matches.
	MOVQ  AT, BX
	SUBQ  START, BX
	SHRQ  $5, BX
	LEAQ  1(AT)(BX*1), AT
	JMP   probe

inText:
	BEGIN
	LEAQ (TEXT0)(FROM*1), BX
	TEXTLIMIT
	COMMON(moreFirst, first)

	// longest: the match of CX bytes at BX is the best so far. The 8 bytes up to its mismatch may lead to a longer one.
longest:
	MOVQ    BX, FROM
	MOVQ    CX, LENGTH
	CMPQ    CX, most-16(SP)
	JGE     textWins
	XORL    DX, DX
	SUBQ    $7, CX
	CMOVQLT DX, CX
	MOVQ    MULTIPLIER, DX
	IMULQ   (AT)(CX*1), DX
	MOVBLZX Dictionary_shift(DICT), BX
	SHRXQ   BX, DX, DX
	MOVQ    Dictionary_long(DICT), BX
	MOVWLZX (BX)(DX*2), BX
	SUBQ    CX, BX
	LEAQ    (TEXT0)(BX*1), BX
	CMOVQLT FROM, BX // it would begin before the text, so the same match ends the loop
	TEXTLIMIT
	COMMON(moreOther, other)
	CMPQ    CX, LENGTH
	JGT     longest

	TESTL DISTANCE, DISTANCE
	JNZ   repeat

textWins:
	XORL DISTANCE, DISTANCE
	MOVQ TEXT0, SI

	// extendBack: SI is the start of the text or of the value, whichever has the source.
extendBack:
	CMPQ    AT, START
	JEQ     match
	CMPQ    FROM, SI
	JEQ     literal
	MOVBLZX -1(AT), BX
	CMPB    BX, -1(FROM)
	JNE     literal
	CMPQ    LENGTH, $const_longestMatch
	JGE     literal
	DECQ    AT
	DECQ    FROM
	INCQ    LENGTH
	JMP     extendBack

	// literal: SI gets the symbol of the byte at START, or that of a pair.
literal:
	MOVQ    Dictionary_symbols(DICT), DX
	MOVBLZX (START), SI
	INCQ    START
	CMPQ    START, AT
	JEQ     single
	MOVBEL  -1(START), BX
	SHRL    $8, BX
	MOVB    $2, BX // pairOf
	PHRASE(BX)
	XORL    symbol_phrase(DX)(CX*8), BX
	CMOVQEQ CX, SI
	CMPL    BX, $1
	ADCQ    $0, START // only a pair has left 0 in BX, and so sets the carry

single:
	MOVWLZX symbol_code(DX)(SI*8), BX
	MOVBLZX symbol_bits(DX)(SI*8), CX
	PUT
	CMPQ    START, AT
	JCS     literal
	TESTL   LENGTH, LENGTH
	JZ      done

	// tokenOf: the token has the symbol SI, and DX bits of fields in FROM. AT has its phrase, or one that no symbol has.
match:
	LEAQ    (AT)(LENGTH*1), START
	TESTL   DISTANCE, DISTANCE
	JNZ     repeatToken
	SUBQ    TEXT0, FROM
	MOVL    FROM, AT
	SHLL    $8, AT
	ORL     LENGTH, AT
	MOVBLZX Dictionary_widths(DICT), DX
	MOVL    $const_byteSymbols, SI

sized:
	CMPL LENGTH, $const_shortMatch
	JHI  longToken
	LEAL -const_shortestMatch(SI)(LENGTH*1), SI

	// If the phrase has a symbol, AT becomes 0, and clears the fields.
token:
	PHRASE(AT)
	MOVQ    Dictionary_symbols(DICT), DISTANCE
	XORL    symbol_phrase(DISTANCE)(CX*8), AT
	CMOVQEQ CX, SI
	CMOVQEQ AT, FROM
	CMOVQEQ AT, DX
	MOVWLZX symbol_code(DISTANCE)(SI*8), BX
	MOVBLZX symbol_bits(DISTANCE)(SI*8), CX
	SHLXQ   DX, BX, BX
	ORQ     FROM, BX
	ADDL    DX, CX
	PUT
	CMPQ    START, end-8(SP)
	JCS     find

	// A bitWriter has its bits at the top.
done:
	MOVQ  w+72(FP), BX
	SUBQ  out_base+48(FP), OUT
	MOVQ  OUT, bitWriter_bytes(BX)
	MOVQ  HELD, bitWriter_held(BX)
	BZHIQ HELD, BITS, BITS
	MOVQ  HELD, CX
	RORQ  CX, BITS
	MOVQ  BITS, bitWriter_word(BX)
	VZEROUPPER
	RET

	// No further match can begin, so the other bytes are literals.
rest:
	MOVQ end-8(SP), AT
	JMP  literal

onlyRepeat:
	BEGIN

	// A repeat has to be clearly longer than the match in the text.
repeat:
	MOVQ AT, BX
	SUBQ DISTANCE, BX
	MOVQ most-16(SP), SI
	COMMON(moreRepeated, repeated)
	LEAQ 1(LENGTH), DX
	CMPQ CX, DX
	JLE  textWins
	MOVQ BX, FROM
	MOVQ CX, LENGTH
	MOVQ value_base+16(FP), SI
	JMP  extendBack

	// SI gets the first source whose width suffices for the distance. A repeat that overlaps itself is a longer copy.
repeatToken:
	MOVL    $1, AT
	MOVL    DISTANCE, FROM
	MOVL    $3, SI
	CMPL    DISTANCE, $(1<<8)
	SBBL    $0, SI
	CMPL    DISTANCE, $(1<<11)
	SBBL    $0, SI
	MOVBLZX Dictionary_widths(DICT)(SI*1), DX
	IMUL3L  $const_lengthSymbols, SI, SI
	ADDL    $const_byteSymbols, SI
	CMPL    LENGTH, DISTANCE
	JLS     sized

	// The length follows in a field of CX bits.
longToken:
	ADDL $(const_lengthSymbols-2), SI
	MOVL $const_mediumBits, CX
	CMPL LENGTH, $(const_shortestMatch+(1<<const_mediumBits))
	JCS  withLength
	INCL SI
	MOVL $const_longBits, CX
	CMPL LENGTH, $const_longestPhrase
	JLS  withLength
	MOVL $1, AT

withLength:
	SHLXL CX, FROM, FROM
	LEAL  -const_shortestMatch(FROM)(LENGTH*1), FROM
	ADDL  CX, DX
	JMP   token

	MORE(moreFirst, first)
	MORE(moreOther, other)
	MORE(moreRepeated, repeated)
