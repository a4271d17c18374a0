import { chmodSync, rmSync } from 'node:fs'
import { isPassword } from '../plan/password-file.ts'
import type { Plan } from '../plan/plan.ts'

/** For each password file; beyond it the answer is 503. */
const maxWaiting = 32

/** Answers `check-password` of actions.lua. One hash at a time: who guesses passwords gets one core, and no more. */
export function servePasswords(unix: string, files: () => Plan['passwords']): { stop(): Promise<void> } {
  const waiting = new WeakMap<object, number>()
  let turn: Promise<unknown> = Promise.resolve()
  const statusFor = async (request: Request) => {
    const hashes = files().get(new URL(request.url).pathname.slice(1))
    if (!hashes || (waiting.get(hashes) ?? 0) >= maxWaiting) return 503
    const [scheme, encoded = ''] = request.headers.get('authorization')?.split(/ +/) ?? []
    const given = Buffer.from(encoded, 'base64')
    const colon = given.indexOf(':')
    if (scheme?.toLowerCase() !== 'basic' || colon < 0) return 401
    const hash = hashes.get(given.toString('utf8', 0, colon))
    waiting.set(hashes, (waiting.get(hashes) ?? 0) + 1)
    // A user who does not exist takes as long; a hash that bcrypt cannot read fits no password.
    const checked = turn
      .then(() => isPassword(given.subarray(colon + 1), hash ?? hashes.values().next().value!))
      .catch(() => false)
    // MD5 is computed on the main loop, which gets its turn between two.
    turn = checked.then(() => Bun.sleep(5))
    const fits = await checked
    waiting.set(hashes, waiting.get(hashes)! - 1)
    return fits && hash !== undefined ? 204 : 401
  }
  rmSync(unix, { force: true })
  const server = Bun.serve({ unix, fetch: async (request) => new Response(null, { status: await statusFor(request) }) })
  // For HAProxy's user; nobody else gets into the directories above.
  chmodSync(unix, 0o666)
  return { stop: () => server.stop(true) }
}
