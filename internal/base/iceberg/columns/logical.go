package columns

// Logical is the meaning of a field whose values a new column stores in another type. A column that has the field's
// own type keeps it.
type Logical uint8

// The logical types, with the field's own type and that of a new column.
const (
	Plain           Logical = iota
	EpochDays               // int to date
	EpochMillis             // long to timestamp
	EpochMicros             // long to timestamp
	EpochNanos              // long to timestamp
	MillisOfDay             // int to string
	MicrosOfDay             // long or time to string, because Spark cannot open a table with a time column
	NanosOfDay              // long to string
	ZonedTimestamp          // string to timestamptz
	VariableDecimal         // a struct of the scale and the unscaled value to decimal
	DecimalText             // double to decimal; the decoder returns the number as text, to keep all digits
	DoubleText              // like DecimalText, for a column of the field's own type
)

// The type of a [VariableDecimal]. Spark uses the same one for an unconstrained NUMERIC.
const (
	VariablePrecision = 38
	VariableScale     = 18
)

// Named returns t with the meaning of a schema name of Debezium. It ignores other names, and a type that does not suit
// the name.
func (t Type) Named(name string) Type {
	logical, suits := Plain, widest(t.Kind) == Long
	switch name {
	case "io.debezium.time.Date":
		logical = EpochDays
	case "io.debezium.time.Timestamp":
		logical = EpochMillis
	case "io.debezium.time.MicroTimestamp":
		logical = EpochMicros
	case "io.debezium.time.NanoTimestamp":
		logical = EpochNanos
	case "io.debezium.time.Time":
		logical = MillisOfDay
	case "io.debezium.time.MicroTime":
		logical = MicrosOfDay
	case "io.debezium.time.NanoTime":
		logical = NanosOfDay
	case "io.debezium.time.ZonedTimestamp":
		logical, suits = ZonedTimestamp, t.Kind == String
	case "io.debezium.data.VariableScaleDecimal":
		logical, suits = VariableDecimal, t.Kind == Struct && len(t.Fields) == 2
		suits = suits && t.Fields[0].Type.Kind == Int && t.Fields[1].Type.Kind == Binary
	}
	if suits {
		t.logical = logical
	}
	return t
}

// NumberText returns the type of a double that is declared as a decimal, and that its decoder returns as text. A new
// column is a decimal if Iceberg supports the precision and the scale.
func NumberText(precision, scale int) Type {
	if _, supported := DecimalOf(precision, scale); !supported {
		return Type{Kind: Double, logical: DoubleText}
	}
	return Type{Kind: Double, logical: DecimalText, digits: Digits{precision, scale}}
}

// Digits are the precision and the scale of a [DecimalText].
type Digits struct{ Precision, Scale int }

func (t Type) meaning() Logical {
	if t.Kind == Time {
		return MicrosOfDay
	}
	return t.logical
}

// portable returns the type of a new column for t. It does not change the fields of a struct, which are bound one by
// one.
func (t Type) portable() Type {
	switch t.meaning() {
	case EpochDays:
		return Of(Date)
	case EpochMillis, EpochMicros, EpochNanos:
		return Of(Timestamp)
	case MillisOfDay, MicrosOfDay, NanosOfDay:
		return Of(String)
	case ZonedTimestamp:
		return Of(TimestampTZ)
	case VariableDecimal:
		return Type{Kind: Decimal, Precision: VariablePrecision, Scale: VariableScale}
	case DecimalText:
		return Type{Kind: Decimal, Precision: t.digits.Precision, Scale: t.digits.Scale}
	}
	switch t.Kind {
	case List:
		return ListOf(t.Fields[0].Type.portable())
	case Map:
		return MapOf(t.Fields[0].Type, t.Fields[1].Type.portable())
	}
	return t
}
