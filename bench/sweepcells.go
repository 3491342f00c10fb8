package main

import (
	"errors"
	"fmt"
	"slices"

	"odradek/bench/cell"
	"odradek/bench/payload"
)

// selectCells returns the cells that --quick, --cells and --records select.
func (f *sweepFlags) selectCells() (cells []cell.Cell, err error) {
	all, quick := cell.Sweep(), cell.Quick()
	if f.recordsFile != "" {
		f.records, f.plan.Records, err = payload.ReadFile(f.recordsFile)
		if err != nil {
			return nil, fmt.Errorf("--records: %w", err)
		}
		size := f.plan.Records.MeanSize()
		all, quick = cell.ForFile(all, size), cell.ForFile(quick, size)
	}
	if cells = all; f.quick {
		cells = quick
	}
	if len(f.cells) > 0 {
		if cells, err = cell.Pick(cells, f.cells); err != nil { // a pattern may name a cell that --quick omits
			cells, err = cell.Pick(all, f.cells)
		}
	}
	if err != nil || f.records == nil {
		return cells, err
	}
	return f.fitToFile(cells)
}

// fitToFile makes all cells use the file of records. Each batch is compressed separately, so repeating the file
// distorts only a compressed batch that is larger than the file. It skips those cells.
func (f *sweepFlags) fitToFile(cells []cell.Cell) (kept []cell.Cell, _ error) {
	file, d := f.plan.Records, cell.Default()
	for _, c := range cells {
		if c.Payload != payload.File && (c.Payload != d.Payload || c.Record != d.Record || c.Keys) {
			return nil, errors.New("--records supplies the records, so --cells cannot set payload, record or keys")
		}
		c.Payload, c.Record = payload.File, file.MeanSize()
		if c.Codec != "none" && c.Batch > file.Bytes {
			f.skipped++
		} else if !slices.Contains(kept, c) {
			kept = append(kept, c)
		}
	}
	if f.skipped > 0 && !slices.ContainsFunc(kept, func(c cell.Cell) bool { return c.Codec != "none" }) {
		return nil, fmt.Errorf("--records: %s has only %d bytes of records, which is too little to fill a compressed "+
			"batch: supply at least 1 MiB", f.recordsFile, file.Bytes)
	}
	return kept, nil
}
