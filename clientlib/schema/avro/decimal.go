package avro

import (
	"math/big"
	"strings"

	"odradek/clientlib/schema/internal/jsontree"
	"odradek/clientlib/schema/internal/walk"
)

const maxDecimalBytes = 512

func powerOfTen(exponent int) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(exponent)), nil)
}

// unscaledValue reads a big-endian two's complement integer. It returns nil for an implausible size.
func unscaledValue(data []byte) *big.Int {
	if len(data) == 0 || len(data) > maxDecimalBytes {
		return nil
	}
	number := new(big.Int).SetBytes(data)
	if data[0] >= 0x80 {
		number.Sub(number, new(big.Int).Lsh(big.NewInt(1), uint(8*len(data))))
	}
	return number
}

// formatDecimal returns a decimal as a JSON number, or "" if the value is not a decimal of a plausible size.
func (l logicalType) formatDecimal(data []byte) string {
	if !l.decimal() {
		return ""
	}
	if unscaled := unscaledValue(data); unscaled != nil {
		return new(big.Rat).SetFrac(unscaled, powerOfTen(l.scale)).FloatString(l.scale)
	}
	return ""
}

// parseDecimal returns the unscaled value of a JSON number, or nil if the scale cannot represent it exactly.
func (l logicalType) parseDecimal(literal string) *big.Int {
	_, exponent, _ := strings.Cut(strings.ToLower(literal), "e")
	if len(exponent) > 4 || len(literal) > 2*maxPrecision {
		return nil
	}
	number, ok := new(big.Rat).SetString(literal)
	if !ok || !number.Mul(number, new(big.Rat).SetInt(powerOfTen(l.scale))).IsInt() {
		return nil
	}
	return number.Num()
}

// decimalBytes encodes an unscaled value, which may be nil, in the size of a fixed or in as few bytes as possible.
func (n *node) decimalBytes(unscaled *big.Int, v *jsontree.Value, at *walk.Path) ([]byte, *mismatch) {
	if unscaled == nil || unscaled.CmpAbs(powerOfTen(n.logical.precision)) >= 0 {
		return nil, mismatchf(at, "%s does not fit a decimal with precision %d and scale %d",
			v, n.logical.precision, n.logical.scale)
	}
	negative := unscaled.Sign() < 0
	if negative {
		unscaled.Not(unscaled)
	}
	data := unscaled.FillBytes(make([]byte, max(n.size, unscaled.BitLen()/8+1)))
	for i := 0; i < len(data) && negative; i++ {
		data[i] = ^data[i]
	}
	return data, nil
}
