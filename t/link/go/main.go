// mattn/go-sqlite3: goroutines add rows to the database in the first argument, and the program prints their number.
package main

import (
	"database/sql"
	"fmt"
	"log"
	"os"
	"sync"

	_ "github.com/mattn/go-sqlite3"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	db, err := sql.Open("sqlite3", "file:"+os.Args[1]+"?_journal_mode=WAL&_busy_timeout=60000&_txlock=immediate")
	check(err)
	var writers sync.WaitGroup
	for i := 0; i < 8; i++ {
		writers.Add(1)
		go func() {
			defer writers.Done()
			transaction, err := db.Begin()
			check(err)
			_, err = transaction.Exec("INSERT INTO visit (name) VALUES (?)", "go")
			check(err)
			check(transaction.Commit())
		}()
	}
	writers.Wait()
	var count int
	check(db.QueryRow("SELECT count(*) FROM visit WHERE name = 'go'").Scan(&count))
	fmt.Println(count)
	check(db.Close())
}
