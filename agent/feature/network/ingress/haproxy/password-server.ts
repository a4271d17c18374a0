import { chmodSync, rmSync } from 'node:fs'
import { isPassword, namespaceOfFile } from '../model/password-file.ts'
import type { Plan } from '../plan/plan.ts'

/** The limit of waiting checks for each password file. Beyond it the response is 503. */
const maxWaiting = 32

/**
 * Answers `check-password` of actions.lua. One hash at a time, so that guessing passwords takes at most one core.
 * Namespaces take turns: many slow hashes in one delay another's check by a single hash.
 */
export function servePasswords(unix: string, files: () => Plan['passwords']): { stop(): Promise<void> } {
  const waiting = new WeakMap<object, number>()
  let turn: Promise<unknown> = Promise.resolve()
  /** The last check of each namespace that has any waiting. */
  const lastChecks = new Map<string, Promise<boolean>>()
  const inTurn = (check: () => Promise<boolean>) => {
    const checked = turn.then(check).catch(() => false)
    // MD5 blocks the event loop, so there is a pause between two checks.
    turn = checked.then(() => Bun.sleep(5))
    return checked
  }
  const statusFor = async (request: Request) => {
    const id = new URL(request.url).pathname.slice(1)
    const hashes = files().get(id)
    if (!hashes || (waiting.get(hashes) ?? 0) >= maxWaiting) return 503
    const [scheme, encoded = ''] = request.headers.get('authorization')?.split(/ +/) ?? []
    const given = Buffer.from(encoded, 'base64')
    const colon = given.indexOf(':')
    if (scheme?.toLowerCase() !== 'basic' || colon < 0) return 401
    const hash = hashes.get(given.toString('utf8', 0, colon))
    waiting.set(hashes, (waiting.get(hashes) ?? 0) + 1)
    // An unknown user takes as long as a known one. A hash that bcrypt cannot read matches no password.
    const check = () => isPassword(given.subarray(colon + 1), hash ?? hashes.values().next().value!)
    const namespace = namespaceOfFile(id)
    const checked = Promise.resolve(lastChecks.get(namespace)).then(() => inTurn(check))
    lastChecks.set(namespace, checked)
    const fits = await checked
    if (lastChecks.get(namespace) === checked) lastChecks.delete(namespace)
    waiting.set(hashes, waiting.get(hashes)! - 1)
    return fits && hash !== undefined ? 204 : 401
  }
  rmSync(unix, { force: true })
  const server = Bun.serve({ unix, fetch: async (request) => new Response(null, { status: await statusFor(request) }) })
  // HAProxy's user needs access. The parent directories keep other users out.
  chmodSync(unix, 0o666)
  return { stop: () => server.stop(true) }
}
