import t from "tap";
import { RateLimiter } from "../../../../src/server/api/auth/rate-limit.js";
import { budgetKey } from "../../../../src/server/api/auth/rate-limit-key.js";

t.test("each caller gets `limit` calls per window, and the window resets for all callers", async (t) => {
  let time = 10_500;
  const limiter = new RateLimiter({ limit: 2, windowMs: 1000, now: () => time });
  t.same(limiter.spend("a"), { allowed: true, limit: 2, current: 1, remaining: 1, resetMs: 500 });
  t.match(limiter.spend("a"), { allowed: true, remaining: 0 });
  t.match(limiter.spend("a"), { allowed: false, remaining: 0, current: 3 });
  t.match(limiter.spend("b"), { allowed: true });
  time = 10_999;
  t.match(limiter.spend("a"), { allowed: false, resetMs: 1 });
  time = 11_000;
  t.match(limiter.spend("a"), { allowed: true, resetMs: 1000 });
});

t.test("once the maximum number of tracked callers is reached, additional callers share one rate limit", async (t) => {
  const limiter = new RateLimiter({ limit: 1, windowMs: 1000, now: () => 0 });
  for (let caller = 0; caller < 100_000; caller++) limiter.spend(`caller ${caller}`);
  t.match(limiter.spend("one more"), { allowed: true });
  t.match(limiter.spend("and one more"), { allowed: false });
  t.match(limiter.spend("caller 5"), { allowed: false, current: 2 });
});

t.test("authenticated calls are rate limited per API key, and other calls per IP address", async (t) => {
  t.equal(budgetKey({ ok: true, principal: "key:12345678" }, "192.0.2.1"), "key:12345678");
  t.equal(budgetKey({ ok: true, principal: "anonymous" }, "192.0.2.1"), "address:192.0.2.1");
  t.equal(budgetKey({ ok: true, principal: "anonymous" }, "::ffff:192.0.2.1"), "address:192.0.2.1");
  const refusal = { code: "UNAUTHENTICATED", detail: "" } as const;
  t.equal(
    budgetKey({ ok: false, refusal }, "2001:db8::1"),
    budgetKey({ ok: false, refusal }, "2001:db8::2"),
    "addresses in the same /64 share a rate limit",
  );
});
