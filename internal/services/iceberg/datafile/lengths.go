package datafile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// The library allocates memory for the lengths that a footer or page header states, and neither has a checksum. These
// checks keep a corrupt file from exhausting the broker's memory.

// withoutDoubles rejects a type that no supported file uses. The library ignores the end of the input for it.
type withoutDoubles struct{ thriftReader }

type thriftReader = thrift.Reader

func (withoutDoubles) ReadFloat64() (float64, error) { return 0, errors.New("unexpected double") }

// decodePart skips the fields that the target lacks, without allocating them.
func decodePart(in io.Reader, target any) error {
	return thrift.NewDecoder(withoutDoubles{new(thrift.CompactProtocol).NewReader(in)}).Decode(target)
}

func (r *reader) checkFooter() error {
	var tail [8]byte
	end := r.input.Size - int64(len(tail))
	_, err := r.ReadAt(tail[:], end)
	size := int64(binary.LittleEndian.Uint32(tail[:]))
	if err != nil || size > end || string(tail[4:]) != magic {
		return errors.New("the file does not end with a Parquet footer")
	}
	footer := make([]byte, size)
	if _, err := r.ReadAt(footer, end-size); err != nil {
		return err
	}
	return decodePart(bytes.NewReader(footer), new(struct{}))
}

type valueCount struct {
	Values int32 `thrift:"1"`
}

// pageLengths is a part of format.PageHeader.
type pageLengths struct {
	Uncompressed int32      `thrift:"2,required"`
	Compressed   int32      `thrift:"3,required"`
	CRC          int32      `thrift:"4,optional"`
	V1           valueCount `thrift:"5,optional"`
	Dictionary   valueCount `thrift:"7,optional"`
	V2           valueCount `thrift:"8,optional"`
}

func (r *reader) checkChunk(chunk *format.ColumnMetaData) error {
	if chunk.Codec == format.Lz4Raw { // for a corrupt block, the library doubles its buffer without end
		return errors.New("the codec is LZ4")
	}
	pages := io.NewSectionReader(r, cmp.Or(chunk.DictionaryPageOffset, chunk.DataPageOffset), chunk.TotalCompressedSize)
	in := bufio.NewReaderSize(pages, 128)
	for at := int64(0); at < pages.Size(); in.Reset(pages) {
		var p pageLengths
		if err := decodePart(in, &p); err != nil {
			return err
		}
		at, _ = pages.Seek(int64(p.Compressed)-int64(in.Buffered()), io.SeekCurrent) // fails only for a negative size
		if p.Compressed < 0 || at > min(pages.Size(), r.input.Size) ||
			int64(max(p.Uncompressed, p.Dictionary.Values)) > chunk.TotalUncompressedSize ||
			int64(max(p.V1.Values, p.V2.Values)) > chunk.NumValues {
			return fmt.Errorf("a page exceeds the column %v", chunk.PathInSchema)
		}
	}
	return nil
}
