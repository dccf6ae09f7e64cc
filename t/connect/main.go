// The test appends the function of ddb-connect(7).
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	ctx := context.Background()
	db, err := pgxpool.New(ctx, os.Getenv("DDB_PG"))
	if err == nil {
		err = deposit(ctx, db, os.Getenv("KEY"))
	}
	if err != nil {
		log.Fatal(err)
	}
}
