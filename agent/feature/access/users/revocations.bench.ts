/** What the revocation check adds to a request, with 20,000 certificates of which 1,000 are revoked. */
import { hash } from 'node:crypto'
import { Authenticator } from '../../../../api/auth/authenticator.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { recordOf } from './records.ts'
import { usersOfNode } from './test/users-of-node.ts'

const store = new MemoryStore({ clock: systemClock })
const { ledger, revocations } = await usersOfNode(store, '/nonexistent')
const certificates = Array.from({ length: 20_000 }, (_, index) => {
  const certificate = {
    id: hash('sha256', `${index}`),
    user: { name: `user-${index}`, groups: [] },
    fromMs: 0,
    toMs: 2,
  }
  // A node's keys are equal to the connection's ID, but are other strings.
  const id = hash('sha256', `${index}`)
  ledger.tables.certificate.set(id, recordOf(certificate, ledger.stamp()))
  if (index < 1000) ledger.tables.revoked.set(id, { isSet: true, ...ledger.stamp() })
  return certificate
})
const authenticator = new Authenticator([], revocations)
const requests = 5_000_000
let accepted = 0
const before = process.cpuUsage()
for (let index = 0; index < requests; index++)
  if (authenticator.userOf(certificates[index % certificates.length], 1)?.name) accepted++
console.log(`${(process.cpuUsage(before).user / requests).toFixed(2)} µs of CPU time per request; ${accepted} accepted`)
await ledger.stop()
await store.close()
