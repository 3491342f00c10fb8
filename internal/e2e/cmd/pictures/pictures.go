// Package pictures takes screenshots of console pages, at desktop and phone width and in both color schemes.
package pictures

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"odradek/internal/e2e/browser"
)

func run(ctx context.Context, dir, address string, paths []string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	p, err := browser.Open(ctx, browser.Find())
	if err != nil {
		return err
	}
	defer func() { _ = p.Close() }()
	for _, path := range paths {
		name := strings.Trim(strings.Map(func(r rune) rune {
			if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
				return r
			}
			return '-'
		}, path), "-")
		for _, width := range []int{1280, 390} {
			for scheme, dark := range map[string]bool{"light": false, "dark": true} {
				if err := p.Emulate(ctx, width, 800, dark); err != nil {
					return err
				}
				if err := p.Visit(ctx, address+path); err != nil {
					return err
				}
				overflow, err := p.Eval(ctx, browser.FindOverflow)
				if err != nil {
					return err
				}
				file := filepath.Join(dir, fmt.Sprintf("%s-%d-%s.png", name, width, scheme))
				fmt.Println(file, overflow)
				if err := p.Screenshot(ctx, file); err != nil {
					return err
				}
			}
		}
	}
	for _, e := range p.Errors {
		fmt.Println("console:", e)
	}
	return nil
}
