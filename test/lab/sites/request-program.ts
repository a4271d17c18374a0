/** Arguments: interval and timeout in ms, then URLs. Requests each URL on a new connection, and prints each `Outcome`. */
import type { Outcome } from './request-stream.ts'

const [intervalMs, timeoutMs, ...urls] = Bun.argv.slice(2)

async function request(url: string): Promise<void> {
  const beganMs = Date.now()
  const page = await fetch(url, { keepalive: false, signal: AbortSignal.timeout(Number(timeoutMs)) })
    .then((response) => (response.ok ? response.text() : undefined))
    .catch(() => undefined)
  console.log(JSON.stringify({ url, beganMs, durationMs: Date.now() - beganMs, page: page?.trim() } satisfies Outcome))
}

setInterval(() => urls.forEach(request), Number(intervalMs))
// Ends with the test, even if that is killed.
await Bun.stdin.text()
process.exit()
