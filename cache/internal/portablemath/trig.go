package portablemath

import "math"

// The functions in this file use double-double arithmetic. A number is a pair of float64s, in which the second holds
// the bits that do not fit in the first. Results therefore have about 70 correct bits before they are rounded to 53.
//
// The float64 conversions around products stop the compiler from fusing them with a sum, which it does only on some
// CPUs. An explicit math.FMA gives the same result everywhere.

// knots holds the sine and cosine of k/32, each as a pair. The last knot is just past π/4.
var knots = [...]struct{ sin, sinLow, cos, cosLow float64 }{
	{0, 0, 1, 0},
	{0.03124491398532608, -1.562781562225433e-18, 0.9995117584851364, -3.418806487972947e-17},
	{0.0624593178423802, -2.040259504585711e-18, 0.9980475107000991, 3.3232291674141346e-17},
	{0.09361273123551289, 1.4628632005878733e-18, 0.9956086864580017, 3.312922430932991e-17},
	{0.12467473338522769, -2.925947496057858e-18, 0.992197667229329, 4.754870575189364e-17},
	{0.15561499277355603, 8.886053372342288e-18, 0.9878177838164719, 4.91917302237681e-17},
	{0.18640329676226988, 2.3493796901281573e-18, 0.9824733131012553, -3.919920375420088e-17},
	{0.21700958109501015, 1.1170071073364376e-17, 0.9761694738686353, -7.850690609285027e-18},
	{0.24740395925452294, -7.53102495590706e-18, 0.9689124217106447, 5.071436662403936e-17},
	{0.2775567516463363, 1.7674070262791822e-17, 0.9607092430155619, -2.807827063516729e-17},
	{0.30743851458038085, 1.1004366442765296e-19, 0.9515679480481722, -3.8614834675674123e-17},
	{0.33702006902225307, 1.0312279860787216e-17, 0.9414974631278811, -4.8523830236797095e-18},
	{0.36627252908604757, -9.938814562106524e-18, 0.9305076219123143, 4.488760003328074e-18},
	{0.39516733024093426, -1.9613487871414228e-17, 0.9186091557949183, -4.0564150104514996e-17},
	{0.42367625720393803, -2.331800700068871e-17, 0.9058136834259364, 4.2864666490805214e-17},
	{0.4517714714916838, -8.234073942098903e-18, 0.8921336993669944, 2.3160655211380166e-17},
	{0.479425538604203, -5.103969860556013e-18, 0.8775825618903728, -4.2623149864279997e-17},
	{0.5066114548142574, -3.269413423618168e-17, 0.8621744799348805, 4.4132427578105805e-18},
	{0.5333026735360201, 5.129318115032044e-17, 0.8459244992310679, 1.549506647350329e-17},
	{0.5594731312473669, 1.575565514488728e-17, 0.8288484876093257, 1.1163935406617444e-17},
	{0.5850972729404622, -5.4883972461161805e-17, 0.8109631195052179, -3.091333486122179e-17},
	{0.6101500770757914, -1.479826990758988e-17, 0.7922858596771786, -2.9049779312834576e-17},
	{0.6346070800152693, -3.4568582392624965e-17, 0.7728349461524715, 4.231014921891023e-17},
	{0.6584443999105676, -3.7736386700306717e-17, 0.7526293724180665, -1.2970993013150526e-17},
	{0.6816387600233341, 4.410467313197903e-17, 0.7316888688738209, -1.0475824306512768e-17},
	{0.7041675114545337, -3.94095700584825e-17, 0.7100338835660797, 1.505272211891291e-17},
	{0.7260086552607126, -1.573621815339587e-17, 0.6876855622205048, 3.5430696752823923e-17},
}

// π/2, split into three parts.
const (
	halfPi     = 0x1.921fb54442d18p+0
	halfPiLow  = 0x1.1a62633145c07p-54
	halfPiLast = -0x1.f1976b7ed8fbcp-110
)

// add returns a+b as a pair. It requires |a| >= |b|.
func add(a, b float64) (sum, low float64) {
	sum = a + b
	return sum, b - (sum - a)
}

// multiply returns the product of two numbers as a pair.
func multiply(a, b float64) (product, low float64) {
	product = float64(a * b)
	return product, math.FMA(a, b, -product)
}

// split returns the knot k nearest to the pair (x, low), and the offset r from that knot, which is at most 1/64. The
// sine of the offset is r + s, and its cosine is 1 - h + c.
func split(x, low float64) (k int, r, s, h, c float64) {
	k = int(math.FMA(x, 32, 0.5))
	r = x - float64(k)/32 // exact
	square, squareLow := multiply(r, r)
	h = square / 2
	s = math.FMA(square, 1./362880, -1./5040)
	s = math.FMA(square, s, 1./120)
	s = math.FMA(square, s, -1./6)
	s = math.FMA(float64(s*square), r, float64(low*(1-h)))
	c = math.FMA(square, 1./40320, -1./720)
	c = math.FMA(square, c, 1./24)
	c = math.FMA(float64(c*square), square, -math.FMA(low, r, squareLow/2))
	return k, r, s, h, c
}

// sine returns the sine of the pair (x, low) as a pair. x must be between 0 and π/4.
func sine(x, low float64) (sin, sinLow float64) {
	k, r, s, h, c := split(x, low)
	if k == 0 {
		return add(r, s)
	}
	at := &knots[k]
	return rotate(at.sin, at.sinLow, at.cos, at.cosLow, r, s, h, c)
}

// cosine returns the cosine of the pair (x, low) as a pair. x must be between 0 and π/4.
func cosine(x, low float64) (cos, cosLow float64) {
	k, r, s, h, c := split(x, low)
	if k == 0 {
		cos, cosLow = add(1, -h)
		return add(cos, cosLow+c)
	}
	at := &knots[k]
	return rotate(at.cos, at.cosLow, -at.sin, -at.sinLow, r, s, h, c)
}

// rotate returns a*(1-h+c) + b*(r+s), where a and b are pairs. It requires |a| > |b*r|.
func rotate(a, aLow, b, bLow, r, s, h, c float64) (sum, low float64) {
	p, pLow := multiply(b, r)
	q, qLow := multiply(a, -h)
	sum, low1 := add(a, p)
	sum, low2 := add(sum, q)
	low = math.FMA(a, c, math.FMA(b, s, math.FMA(bLow, r, aLow)))
	return add(sum, low+(pLow+qLow)+(low1+low2))
}

// reduceAngle returns x minus the nearest multiple of π/2 as a pair, and that multiple modulo 4.
func reduceAngle(x float64) (r, low float64, quarter int) {
	if -math.Pi/4 <= x && x <= math.Pi/4 {
		return x, 0, 0
	}
	if math.Abs(x) >= hugeAngle {
		return reduceHuge(x)
	}
	n := math.RoundToEven(x / halfPi)
	a, aLow := multiply(n, halfPi)
	b, bLow := multiply(n, halfPiLow)
	r = x - a // exact, because a is near x
	r, low = sum(r, -aLow)
	r, low2 := sum(r, -b)
	low += low2 - (bLow + float64(n*halfPiLast))
	r, low = add(r, low)
	return r, low, int(int64(n) & 3)
}

// sum is like add, but a and b may have any magnitudes.
func sum(a, b float64) (total, low float64) {
	total = a + b
	other := total - a
	return total, (a - (total - other)) + (b - other)
}

// Sin returns the sine of an angle.
func Sin(x float64) float64 { return shiftedSin(x, 0) }

// Cos returns the cosine of an angle.
func Cos(x float64) float64 { return shiftedSin(x, 1) }

func finite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }

func shiftedSin(x float64, quarters int) float64 {
	if !finite(x) {
		return math.NaN()
	}
	r, low, quarter := reduceAngle(x)
	sign := 1.
	if quarter = (quarter + quarters) & 3; quarter >= 2 {
		sign = -1
	}
	if quarter&1 == 1 {
		cos, _ := cosine(math.Abs(r), math.Copysign(1, r)*low)
		return sign * cos
	}
	sin, _ := sine(math.Abs(r), math.Copysign(1, r)*low)
	return sign * math.Copysign(sin, r)
}

// Asin returns the arcsine of x, between -π/2 and π/2.
func Asin(x float64) (a float64) {
	switch size := math.Abs(x); {
	case size <= 0.5:
		a, _ = asinPair(size, 0)
	case size <= 1:
		rest, low := acosNearOne(size)
		a, _ = complement(1, rest, low)
	default:
		return math.NaN()
	}
	return math.Copysign(a, x)
}

// Acos returns the arccosine of x, between 0 and π.
func Acos(x float64) float64 {
	var a, low float64
	switch size := math.Abs(x); {
	case size <= 0.5:
		a, low = asinPair(size, 0)
		a, low = complement(1, a, low)
	case size <= 1:
		a, low = acosNearOne(size)
	default:
		return math.NaN()
	}
	if x < 0 {
		a, _ = complement(2, a, low)
	}
	return a
}

// complement returns halves·π/2 - (a, aLow) as a pair. The factor must be 1 or 2, and the result must not be negative.
func complement(halves, a, aLow float64) (rest, low float64) {
	rest, low = add(float64(halves*halfPi), -a)
	return add(rest, low+(float64(halves*halfPiLow)-aLow))
}

// acosNearOne returns the arccosine of x as a pair, for x from 0.5 to 1. It computes 2·asin(sqrt((1-x)/2)).
func acosNearOne(x float64) (a, aLow float64) {
	square := (1 - x) / 2
	root := math.Sqrt(square)
	low := 0.
	if root > 0 {
		low = -math.FMA(root, root, -square) / (2 * root)
	}
	a, aLow = asinPair(root, low)
	return 2 * a, 2 * aLow
}

// asinPair returns the arcsine of the pair (x, low) as a pair, for x up to 0.5.
func asinPair(x, low float64) (y, yLow float64) {
	square := float64(x * x)
	if x < 1./64 {
		p := math.FMA(square, 63./2816, 35./1152)
		p = math.FMA(square, p, 5./112)
		p = math.FMA(square, p, 3./40)
		p = math.FMA(square, p, 1./6)
		return add(x, math.FMA(float64(p*square), x, low))
	}
	// The polynomial approximates the angle to within 1e-11. The error in its sine then gives a correction.
	p := math.FMA(square, 0.029317325711672913, 0.005433409787414301)
	for _, next := range [...]float64{
		0.01930934622704081, 0.02213196454829642, 0.030397671954231247,
		0.04464235707935386, 0.07500000600759302, 0.16666666665490837,
	} {
		p = math.FMA(square, p, next)
	}
	y = math.FMA(float64(p*square), x, x)
	sin, sinLow := sine(y, 0)
	return add(y, ((x-sin)+(low-sinLow))/math.Sqrt(1-square))
}
