import { expect, test } from 'bun:test'
import { createKeyring } from '../../../../mesh/identity/keyring.ts'
import { nodeDataCall, removeNodeCall } from '../../../cluster/rpc.ts'
import { AdminRegistry, handle } from '../../../framework/admin-rpc.ts'
import type { Needs } from './needs.ts'
import { retire, rotate } from './requests.ts'

const request = { stolen: ['b'], isExposed: false, sinceMs: 0 }

/** Node a, during an unconfirmed upgrade. Node b has the only copy of a volume. */
function clusterWith(stateOfB: string) {
  const removed: string[] = []
  const member = (name: string) => ({ name, key: name, role: 'peer' })
  const node = {
    mesh: {
      remembered: {},
      clock: { nowMs: () => 1000, monotonicMs: () => 0 },
      links: { self: 'a', status: () => [{ peer: 'b', state: stateOfB }] },
      consensus: { status: { leader: 'a', configuration: { voters: ['a'], outgoing: [] } } },
    },
    cluster: {
      store: { barrier() {} },
      membership: { member, nodeNamed: member, awaitedNamed() {}, read() {} },
      levels: { require: () => Promise.reject(new Error('confirm the upgrade')) },
    },
    running: {
      admin: new AdminRegistry([
        handle(nodeDataCall, () => ['the only data of shop/db']),
        handle(removeNodeCall, ({ name }) => {
          removed.push(name)
          return { name, warnings: ['only b unlocks the disk of c'] }
        }),
      ]),
    },
  }
  return { node: node as unknown as Needs, removed }
}

test('the data of a connected node is given up only with --force', async () => {
  const { node, removed } = clusterWith('connected')
  await expect(rotate(node, request)).rejects.toThrow('b is connected and has the only data of shop/db')
  expect(removed).toEqual([])
  await expect(rotate(node, { ...request, isForced: true })).rejects.toThrow('b was removed')
})

test('a failure after the removal reports its warnings, and a command that is as strict as the first', async () => {
  const strict = { ...request, retireAfterMs: 0, recoveryPublicKey: 'a'.repeat(64) }
  const message = await rotate(clusterWith('closed').node, strict).catch(String)
  expect(message).toContain('--retire-after 0s --recovery-key-file NEW_FILE')
  expect(message).toContain('only b unlocks the disk of c')
})

test("a lockout does not keep somebody else's certificate", async () => {
  await expect(rotate(clusterWith('closed').node, { ...request, keptCertificate: 'a' })).rejects.toThrow('keep only')
})

test('retire says what to do after a restore has interrupted a rotation', async () => {
  const keyring = await createKeyring('test', 0)
  const current = { ...keyring, rotation: { sets: [{ number: 1 }, { number: 2 }], acceptedFrom: 1 } }
  const node = { ...clusterWith('closed').node, liveKeyring: { current } } as unknown as Needs
  await expect(retire(node)).rejects.toThrow('interrupted the key rotation: run skein keys rotate again')
})
