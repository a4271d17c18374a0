// Serves the bucket "backups" from memory with the library behind "rclone serve s3": s3 ADDRESS KEY SECRET [TLS_CERTIFICATE TLS_KEY]
package main

import (
	"context"
	"log"
	"net/http"
	"os"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"
)

func main() {
	backend := s3mem.New()
	if err := backend.CreateBucket(context.Background(), "backups"); err != nil {
		log.Fatal(err)
	}
	server := gofakes3.New(backend, gofakes3.WithV4Auth(map[string]string{os.Args[2]: os.Args[3]}))
	if len(os.Args) > 4 {
		log.Fatal(http.ListenAndServeTLS(os.Args[1], os.Args[4], os.Args[5], server.Server()))
	}
	log.Fatal(http.ListenAndServe(os.Args[1], server.Server()))
}
