package archtest

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// ownership reports assignments to state that another core package owns. A package must call a method of the owner
// instead. The shared state in core/env is exempt.
func (c *checker) ownership(f *ast.File) {
	if c.pkg != "core" && !slices.Contains(coreComponents, c.pkg) {
		return
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, e := range n.Lhs {
				c.checkAssignment(e)
			}
		case *ast.IncDecStmt:
			c.checkAssignment(n.X)
		case *ast.RangeStmt:
			if n.Tok == token.ASSIGN {
				c.checkAssignment(n.Key)
				c.checkAssignment(n.Value)
			}
		case *ast.CallExpr:
			if id, ok := n.Fun.(*ast.Ident); ok && (id.Name == "delete" || id.Name == "clear") {
				c.checkAssignment(n.Args[0])
			}
		}
		return true
	})
}

// checkAssignment checks the target of an assignment, which may be a field, an element of a field, or a nested field.
func (c *checker) checkAssignment(e ast.Expr) {
	for {
		switch x := e.(type) {
		case *ast.SelectorExpr:
			v, ok := c.types.Uses[x.Sel].(*types.Var)
			if !ok || !v.IsField() || v.Pkg() == nil {
				return
			}
			owner := strings.TrimPrefix(v.Pkg().Path(), "odradek/")
			if owner != c.pkg && owner != coreComponents[0] && slices.Contains(coreComponents, owner) {
				c.add(x.Pos(), "doors", fmt.Sprintf("%s must not change %s, which is %s's: that has a method for it", c.name(), v.Name(), owner))
				return
			}
			e = x.X // The enclosing struct may belong to another package.
		case *ast.IndexExpr:
			e = x.X
		case *ast.ParenExpr:
			e = x.X
		case *ast.StarExpr:
			e = x.X
		default:
			return
		}
	}
}
