import { configMapsUrl } from '../applications/clients.ts'
import type { Invariant } from '../contracts.ts'

const attempts = 5

/** No server accepts a revoked user, a stolen server, or a kubeconfig that its thief has created. */
export const invariant: Invariant = async (world) => {
  const { revoked, present, admin, tasks } = world
  if (revoked.size === 0 || tasks.size > 0) return []
  const members = (await admin.members()) ?? (await admin.members())
  if (!members) return ['skein node list fails, so the members are unknown']
  const violations = members.filter((name) => revoked.has(name)).map((name) => `${name} is a member again`)
  for (const [name, tls] of revoked) {
    for (const machine of tls ? present : []) {
      // The TLS handshake accepts every certificate, so a failed connection is no refusal.
      let reply = await machine.request(configMapsUrl, { tls })
      for (let attempt = 1; attempt < attempts && reply.status === 0; attempt++) {
        await world.sleep(3000)
        reply = await machine.request(configMapsUrl, { tls })
      }
      // A certificate of a CA that is no longer trusted makes the request anonymous.
      if (reply.status === 401 || (reply.status === 403 && reply.body.includes('system:anonymous'))) continue
      if (reply.status === 0) violations.push(`${machine.name} does not respond to ${name}: ${reply.body}`)
      else violations.push(`${machine.name} responds to ${name} with status ${reply.status}`)
    }
  }
  return violations
}
