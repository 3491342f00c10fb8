package request

// Shape lists the fields of a structure in wire order, as Kafka's schema does.
type Shape []Field

// FieldKind is the encoding of a field.
type FieldKind uint8

// The encodings of fields.
const (
	KindFixed          FieldKind = iota // Size bytes
	KindText                            // a string
	KindBytes                           // bytes or null
	KindArray                           // structures of Elem, each followed by tagged fields
	KindList                            // an array of the one plain field in Elem, without tagged fields
	KindNullableStruct                  // a byte that marks null, then a structure of Elem
	KindStruct                          // a structure of Elem
)

// Field is one field of a Shape.
type Field struct {
	Kind FieldKind
	Size int
	// From and To are the first and the last version that have the field.
	From, To int16
	// NullFrom is the first version in which a string or an array may be null. Kafka closes the
	// connection on any other null, whereas kmsg reads it as empty.
	NullFrom int16
	Elem     Shape
}

const maxVersion int16 = 1<<15 - 1

func field(kind FieldKind, elem ...Field) Field {
	return Field{Kind: kind, To: maxVersion, NullFrom: maxVersion, Elem: elem}
}

// Fixed is a number, a boolean or a UUID of the given size in bytes.
func Fixed(size int) Field { return Field{Kind: KindFixed, Size: size, To: maxVersion} }

// Text is a string.
func Text() Field { return field(KindText) }

// Bytes is a nullable byte string.
func Bytes() Field { return field(KindBytes) }

// Array is an array of structures.
func Array(elem ...Field) Field { return field(KindArray, elem...) }

// List is an array of plain values.
func List(elem Field) Field { return field(KindList, elem) }

// Struct is a nested structure.
func Struct(elem ...Field) Field { return field(KindStruct, elem...) }

// NullableStruct is a nested structure that may be null.
func NullableStruct(elem ...Field) Field { return field(KindNullableStruct, elem...) }

// Since sets the first version that has the field.
func (f Field) Since(version int16) Field { f.From = version; return f }

// Until sets the last version that has the field.
func (f Field) Until(version int16) Field { f.To = version; return f }

// OrNull sets the first version in which the field may be null.
func (f Field) OrNull(version int16) Field { f.NullFrom = version; return f }
