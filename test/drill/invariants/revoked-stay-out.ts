import { configMapsUrl } from '../applications/clients.ts'
import type { Invariant } from '../contracts.ts'

/** No server accepts a revoked user, a stolen server, or a kubeconfig that its thief has created. */
export const invariant: Invariant = async ({ revoked, present, admin, tasks }) => {
  if (revoked.size === 0 || tasks.size > 0) return []
  const violations = ((await admin.members()) ?? [])
    .filter((name) => revoked.has(name))
    .map((name) => `${name} is a member again`)
  for (const [name, tls] of revoked) {
    for (const machine of tls ? present : []) {
      const { status } = await machine.request(configMapsUrl, { tls })
      if (status !== 401 && status !== 0) violations.push(`${machine.name} responds to ${name} with status ${status}`)
    }
  }
  return violations
}
