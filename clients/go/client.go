// Package folio is the client of Folio, the service for sequential document numbers.
package folio

import (
	"context"
	"crypto/tls"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
)

// Options configures a Client. Only Addresses is required.
type Options struct {
	// Addresses are the gRPC addresses of the nodes, host:port. Draws and confirms go to the leader, reads to each in turn; all
	// fail over.
	Addresses []string
	APIKey    string
	// Deadline is the timeout for a call, including retries. The default is 15 s. A context can shorten it.
	Deadline time.Duration
	Retry    RetryLimits
	// TLS encrypts the connections; &tls.Config{} trusts the system's authorities. nil: plain text.
	TLS *tls.Config
	// DialOptions override the other options. With any of them each draw stays a unary call,
	// for interceptors to see.
	DialOptions []grpc.DialOption
	// Token is an access token, such as a tenant's.
	Token string
	// TokenFunc overrides Token. It runs once for each call, with that call's context, so it should cache.
	TokenFunc func(context.Context) (string, error)
}

const (
	defaultDeadline = 15 * time.Second
	// A response may hold 10 000 numbers of a long template.
	responseBytesMax = 64 << 20
	// A fixed flow-control window turns off gRPC's bandwidth estimation, which costs a ping for each response.
	windowBytes = 4 << 20
)

// Client is Folio over gRPC; goroutines may share one. Every error of a call is an *Error, after the retries that are
// safe for it: reads and draws with an idempotency key are retried until the deadline. Other calls are retried only if
// they certainly weren't executed.
type Client struct {
	balancer       *balancer
	connections    *connections
	lanes          lanesBySubject
	window         *drawWindow
	retry          RetryLimits
	deadline       time.Duration
	apiKey         string
	token          string
	tokenFunc      func(context.Context) (string, error)
	hasReachedNode atomic.Bool
}

type node struct {
	address   string
	skipUntil time.Time
	load      nodeLoad
}

// New creates a client, which connects on the first call.
func New(options Options) (*Client, error) {
	if len(options.Addresses) == 0 {
		return nil, invalid("addresses", "at least one host:port")
	}
	options.Addresses = each(options.Addresses, strings.TrimSpace)
	for _, address := range options.Addresses {
		// A REST URL would otherwise fail with a confusing name resolution error.
		if address == "" || strings.HasPrefix(address, "http:") || strings.HasPrefix(address, "https:") {
			return nil, invalid("addresses", fmt.Sprintf("gRPC addresses, as host:port, not %q", address))
		}
	}
	if options.Deadline < 0 {
		return nil, invalid("deadline", fmt.Sprintf("more than 0, not %v", options.Deadline))
	}
	if options.Deadline == 0 {
		options.Deadline = defaultDeadline
	}
	connections, err := openConnections(options)
	if err != nil {
		return nil, err
	}
	balancer := newBalancer(each(options.Addresses, func(address string) *node { return &node{address: address} }))
	return &Client{
		balancer:    balancer,
		window:      newDrawWindow(balancer),
		connections: connections,
		retry:       options.Retry.withDefaults(),
		deadline:    options.Deadline,
		apiKey:      options.APIKey,
		token:       options.Token,
		tokenFunc:   options.TokenFunc,
	}, nil
}

func dialOptions(options Options, connectTimeout time.Duration) []grpc.DialOption {
	security := grpc.WithInsecure()
	if options.TLS != nil {
		security = grpc.WithTransportCredentials(credentials.NewTLS(options.TLS))
	}
	// With the jitter, a restarted node is dialled within 250 ms.
	pauses := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 200 * time.Millisecond}
	return append([]grpc.DialOption{
		security,
		// Only this client knows which calls are safe to retry.
		grpc.WithDisableRetry(),
		grpc.WithDisableServiceConfig(),
		grpc.WithStatsHandler(departures{}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)),
		grpc.WithInitialWindowSize(windowBytes),
		grpc.WithInitialConnWindowSize(windowBytes),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: connectTimeout}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 30 * time.Second, Timeout: 5 * time.Second}),
	}, options.DialOptions...)
}

// Close closes the connections. Calls in flight fail. A second Close does nothing.
func (c *Client) Close() error {
	c.balancer.close()
	return c.connections.close()
}
