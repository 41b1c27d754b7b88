package folio

import (
	"context"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"

	"folio-numbers/folio/sequentialid"
)

const (
	// connectTime is how long a connection may take to connect before a spare is dialled, and before a replacement is
	// replaced too.
	connectTime = 3 * time.Second
	// After dialTimeout, gRPC gives up and dials again. Meanwhile it rejects calls at once, so they try another node.
	dialTimeout = 5 * time.Second
	// spareDialTimeout is for links on which no connection is set up within dialTimeout.
	spareDialTimeout = 30 * time.Second
)

// connection is one gRPC connection to an address.
type connection struct {
	address string
	channel *grpc.ClientConn
	client  nodeClient
	// draws is nil if every draw must be a unary call.
	draws         *drawRouter
	isReplacement bool
	openedAt      time.Time

	// connections.mutex guards the fields below.
	heardAt         time.Time
	attemptsRunning int
}

// connections holds a client's connection to each address, and replaces those that go silent.
type connections struct {
	options Options
	// lifetime ends when the client is closed.
	lifetime context.Context
	end      context.CancelFunc

	mutex   sync.Mutex
	current map[string]*connection
	// retired connections take no new attempts. Each is closed when its last one ends.
	retired map[*connection]bool
	// hasSpare holds the addresses for which dialSpare is running.
	hasSpare map[string]bool
	closed   bool
}

func openConnections(options Options) (*connections, error) {
	all := &connections{options: options, current: map[string]*connection{}, retired: map[*connection]bool{}}
	all.hasSpare = map[string]bool{}
	all.lifetime, all.end = context.WithCancel(context.Background())
	for _, address := range options.Addresses {
		if all.current[address] != nil {
			continue
		}
		opened, err := all.dial(address, address, dialTimeout)
		if err != nil {
			all.close()
			return nil, &Error{Code: ValidationError, Field: "addresses", Message: address + ": " + err.Error(), cause: err}
		}
		all.current[address] = opened
	}
	return all, nil
}

func (c *connections) dial(address, target string, timeout time.Duration, extra ...grpc.DialOption) (*connection, error) {
	// Dial and WithInsecure have successors in later versions of gRPC; these work in all of 1.x.
	channel, err := grpc.Dial(target, append(dialOptions(c.options, timeout), extra...)...)
	if err != nil {
		return nil, err
	}
	client := sequentialid.NewSequentialIDServiceClient(channel)
	opened := &connection{address: address, channel: channel, client: client, openedAt: time.Now()}
	if len(c.options.DialOptions) == 0 {
		headers := metadata.MD{}
		if c.options.APIKey != "" {
			headers.Set(apiKeyHeader, c.options.APIKey)
		}
		timeoutMax := shorter(c.options.Deadline, attemptMax)
		opened.draws = &drawRouter{client: client, address: address, headers: headers, timeoutMax: timeoutMax}
	}
	return opened, nil
}

// acquire returns the connection for an attempt, which must end in release.
func (c *connections) acquire(address string) *connection {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	used := c.current[address]
	used.attemptsRunning++
	if !c.closed && !c.hasSpare[address] && !used.isConnected() {
		c.hasSpare[address] = true
		go c.dialSpare(address)
	}
	return used
}

func (c *connection) isConnected() bool {
	return c.channel.GetState() == connectivity.Ready
}

// dialSpare dials an address once more if it has no connection after connectTime. The spare only replaces the current
// connection if it connects first, so no call waits for it.
func (c *connections) dialSpare(address string) {
	var spare *connection
	if wait(c.lifetime, connectTime) && c.needsSpare(address) {
		// An error leaves it nil. The current connection then reports the cause.
		spare, _ = c.dial(address, address, spareDialTimeout)
	}
	hasConnected := spare != nil && spare.awaitDial(c.lifetime)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	delete(c.hasSpare, address)
	if old := c.current[address]; hasConnected && !c.closed && !old.isConnected() {
		c.retire(old, spare)
		c.closeUnused()
	} else if spare != nil {
		go spare.channel.Close()
	}
}

func (c *connections) needsSpare(address string) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return !c.current[address].isConnected()
}

// awaitDial reports whether the connection's first dial succeeds.
func (c *connection) awaitDial(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, spareDialTimeout)
	defer cancel()
	for {
		state := c.channel.GetState()
		if state == connectivity.Ready {
			return true
		}
		if state == connectivity.TransientFailure || !c.channel.WaitForStateChange(ctx, state) {
			return false
		}
	}
}

// reconnect is like acquire, but first replaces the given connection unless another attempt already has.
func (c *connections) reconnect(suspect *connection) *connection {
	c.mutex.Lock()
	if !c.closed && c.current[suspect.address] == suspect {
		c.replace(suspect)
	}
	c.mutex.Unlock()
	return c.acquire(suspect.address)
}

// release ends an attempt. If the attempt used up its timeout, the connection may be dead and is replaced: a working
// node responds sooner, if only to say that it has no leader.
func (c *connections) release(used *connection, began time.Time, timeout time.Duration) {
	now := time.Now()
	c.mutex.Lock()
	defer c.mutex.Unlock()
	used.attemptsRunning--
	if now.Sub(began) < timeout-timeout/50 {
		used.heardAt = now
	} else if !c.closed && !c.retired[used] && used.isSuspect(began) {
		// A firewall that dropped one idle connection has usually dropped them all. Replace them together, because timing
		// out on each in turn would use up the call's deadline.
		for _, other := range c.current {
			if other == used || (other.heardAt.Before(began) && other.openedAt.Before(began)) {
				c.replace(other)
			}
		}
	}
	c.closeUnused()
}

func (c *connections) closeUnused() {
	for old := range c.retired {
		if old.attemptsRunning == 0 {
			delete(c.retired, old)
			// Closing a dead connection can block.
			go old.channel.Close()
		}
	}
}

// isSuspect reports whether to replace the connection after an attempt that timed out.
func (c *connection) isSuspect(silentSince time.Time) bool {
	if !c.isReplacement {
		return c.heardAt.Before(silentSince)
	}
	// A replacement connects to every node behind a DNS name, so responses to other calls don't show that all work.
	return !c.heardAt.IsZero() || time.Since(c.openedAt) >= connectTime
}

func (c *connections) replace(old *connection) {
	target := old.address
	var extra []grpc.DialOption
	if host, port, err := net.SplitHostPort(target); err == nil && isPlainHost(host, port) && c.dialsDirectly() {
		// Connect to every address of a DNS name. By default gRPC takes the first that accepts, which may be the frozen node.
		target = "dns:///" + target
		extra = append(extra, grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy":"round_robin"}`))
	}
	opened, err := c.dial(old.address, target, dialTimeout, extra...)
	if err != nil {
		return
	}
	opened.isReplacement = true
	c.retire(old, opened)
}

// retire sends new attempts to the opened connection instead of the old one.
func (c *connections) retire(old, opened *connection) {
	if old.draws != nil {
		old.draws.mutex.Lock()
		opened.draws.backoff = old.draws.backoff
		old.draws.mutex.Unlock()
	}
	c.current[old.address], c.retired[old] = opened, true
}

// isPlainHost is false for targets with a scheme, such as unix:/path.
func isPlainHost(host, port string) bool {
	return host != "unix" && port != "" && port[0] != '/'
}

// dialsDirectly is false if a proxy or the caller's dialer may be the only one that can resolve the name.
func (c *connections) dialsDirectly() bool {
	return len(c.options.DialOptions) == 0 && proxyVariable(c.options.Addresses) == ""
}

func (c *connections) close() (first error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.closed {
		return nil
	}
	c.closed = true
	c.end()
	for old := range c.retired {
		delete(c.retired, old)
		old.channel.Close()
	}
	for _, open := range c.current {
		if err := open.channel.Close(); first == nil {
			first = err
		}
	}
	return first
}
