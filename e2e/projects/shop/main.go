// Stands for each program of a web shop in tests: Google's Online Boutique and Kubernetes' guestbook.
//
// It reads the same variables as the originals. A program whose manifest names other services in *_ADDR is healthy in depth
// only if these are, so one request to the frontend goes through the whole shop.
package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
)

// deep is the name of the service that is asked for to have the callee ask its own services, too.
const deep = "deep"

type health struct {
	grpc_health_v1.UnimplementedHealthServer
}

func (health) Check(ctx context.Context, request *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	if request.Service == deep {
		if _, err := askAll(ctx); err != nil {
			return nil, err
		}
	}
	return &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_SERVING}, nil
}

// redis sends one command to a Redis server and returns the first line of the answer, of a text the text.
func redis(address string, words ...string) (string, error) {
	connection, err := net.DialTimeout("tcp", address, 2*time.Second)
	if err != nil {
		return "", err
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(2 * time.Second))
	fmt.Fprintf(connection, "*%d\r\n", len(words))
	for _, word := range words {
		fmt.Fprintf(connection, "$%d\r\n%s\r\n", len(word), word)
	}
	reader := bufio.NewReader(connection)
	line, err := reader.ReadString('\n')
	if err != nil || !strings.HasPrefix(line, "$") || strings.HasPrefix(line, "$-1") {
		return strings.TrimSpace(line), err
	}
	line, err = reader.ReadString('\n')
	return strings.TrimSpace(line), err
}

func ask(ctx context.Context, address string) error {
	if strings.HasPrefix(address, "redis") {
		_, err := redis(address, "PING")
		return err
	}
	client, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = grpc_health_v1.NewHealthClient(client).Check(ctx, &grpc_health_v1.HealthCheckRequest{Service: deep})
	return err
}

// askAll calls every service that the manifest names.
func askAll(ctx context.Context) ([]string, error) {
	var asked []string
	for _, variable := range os.Environ() {
		name, address, _ := strings.Cut(variable, "=")
		if !strings.HasSuffix(name, "_ADDR") || name == "LISTEN_ADDR" || strings.Contains(name, "_TCP_") || !strings.Contains(address, ":") {
			continue
		}
		// not there by default
		if name == "COLLECTOR_SERVICE_ADDR" || name == "SHOPPING_ASSISTANT_SERVICE_ADDR" {
			continue
		}
		if err := ask(ctx, address); err != nil {
			return nil, fmt.Errorf("%s: %w", address, err)
		}
		asked = append(asked, strings.Split(address, ":")[0])
	}
	slices.Sort(asked)
	return asked, nil
}

func page(response http.ResponseWriter, request *http.Request) {
	ctx, cancel := context.WithTimeout(request.Context(), 10*time.Second)
	defer cancel()
	asked, err := askAll(ctx)
	if err != nil {
		http.Error(response, err.Error(), http.StatusBadGateway)
		return
	}
	fmt.Fprintln(response, strings.Join(asked, " "))
}

// guestbook writes to the master and reads from a replica.
func guestbook(response http.ResponseWriter, request *http.Request) {
	query := request.URL.Query()
	words, address := []string{"GET", query.Get("key")}, "redis-replica:6379"
	if query.Get("cmd") == "set" {
		words, address = []string{"SET", query.Get("key"), query.Get("value")}, "redis-master:6379"
	}
	answer, err := redis(address, words...)
	if err != nil {
		http.Error(response, err.Error(), http.StatusBadGateway)
		return
	}
	fmt.Fprintln(response, answer)
}

// load visits the shop for ever, and says what it sees.
func load(address string) {
	for ; ; time.Sleep(time.Second) {
		answer, err := http.Get("http://" + address + "/")
		if err != nil {
			fmt.Println(err)
			continue
		}
		answer.Body.Close()
		fmt.Println(answer.Status)
	}
}

func main() {
	if address := os.Getenv("FRONTEND_ADDR"); address != "" {
		load(address)
	}
	listener, err := net.Listen("tcp", ":"+os.Getenv("PORT"))
	if err != nil {
		panic(err)
	}
	if filepath.Base(os.Args[0]) != "frontend" {
		server := grpc.NewServer()
		grpc_health_v1.RegisterHealthServer(server, health{})
		panic(server.Serve(listener))
	}
	http.HandleFunc("/_healthz", func(response http.ResponseWriter, _ *http.Request) { fmt.Fprintln(response, "ok") })
	http.HandleFunc("/guestbook.php", guestbook)
	http.HandleFunc("/", page)
	panic(http.Serve(listener, nil))
}
