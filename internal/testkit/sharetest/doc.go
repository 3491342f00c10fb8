// Package sharetest tests share partition leaders on real nodes, request by request.
package sharetest
