import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../clock/clock.ts'
import { admitFounder, removeMember } from '../identity/admission.ts'
import { encodeRecord, type MemberDiscovery, stateKeys } from '../identity/member.ts'
import { Membership } from '../identity/membership.ts'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import { silentLogger } from '../logger/logger.ts'
import { emptyConfiguration } from '../raft/configuration.ts'
import { MemoryStore } from '../store/test/memory.ts'
import { addressesAt } from './addresses.ts'
import { knownVoters, readKnownPeers } from './known-peers.ts'
import { PeerSync, type SyncedNetwork } from './peer-sync.ts'

const self = 'a'.repeat(64)
const other = 'b'.repeat(64)
const meeting = '51.10.0.1:49737'

/** What a mesh tells of itself, and whom it was told to link. */
class TestMesh implements SyncedNetwork {
  readonly links = { self }
  readonly consensus = {
    participants: [] as PeerKey[],
    status: { leader: null as PeerKey | null, configuration: emptyConfiguration },
    check: () => {},
    onCheck(check: () => void) {
      this.check = check
      return () => {}
    },
    tree: { planner: { setTopology() {}, standing: undefined, onChange: () => () => {} } },
  }
  rendezvous: string[] = []
  readonly addresses = addressesAt(['10.0.0.2:6444'])
  readonly remembered = { peers: new Map(), rendezvous: [] }
  finding: MemberDiscovery = { rendezvous: [], listens: false, neighbours: [], usesPublicDht: false }
  linked: PeerKey[] = []
  readonly #watchers = new Set<() => void>()

  setPeers(peers: ReadonlyMap<PeerKey, PeerAddresses>): void {
    this.linked = [...peers.keys()]
  }

  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  get isWatched(): boolean {
    return this.#watchers.size > 0
  }

  meets(rendezvous: string[]): void {
    this.rendezvous = rendezvous
    this.finding = { ...this.finding, rendezvous }
    for (const changed of this.#watchers) changed()
  }
}

let directory: string
let store: MemoryStore
let membership: Membership
let mesh: TestMesh
let keeper: PeerSync
let removals: number

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'skein-peers-keeper-'))
  store = new MemoryStore({ clock: systemClock })
  membership = await Membership.open({ store, peer: 'first', clock: systemClock, log: silentLogger })
  await membership.change('made', () => admitFounder(membership, self, 'first', 0))
  mesh = new TestMesh()
  removals = 0
  keeper = new PeerSync({
    network: mesh,
    consensus: mesh.consensus,
    membership,
    file: join(directory, 'peers'),
    log: silentLogger,
    removed: () => removals++,
  })
})
afterEach(async () => {
  await keeper.stop()
  membership.stop()
  await store.close()
  await rm(directory, { recursive: true })
})

/** After the next change of the membership for which that holds. */
function seen(isSo: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const unwatch = membership.onChange(() => {
      if (!isSo()) return
      unwatch()
      resolve()
    })
    if (isSo()) resolve()
  })
}

async function addSecond(): Promise<void> {
  const member = { format: 1, key: other, name: 'second', role: 'peer', number: 1, joinedMs: 0 } as const
  const changes = [{ key: stateKeys.member(other), value: encodeRecord(member) }]
  await membership.change('second joins', () => ({ changes, preconditions: [], value: undefined }))
}

test('where this node is and what it meets is announced as it changes, and remembered', async () => {
  await seen(() => membership.addresses(self).udp[0] === '10.0.0.2:6444')
  expect(membership.finding(self)).toMatchObject({ rendezvous: [] })
  await addSecond()
  mesh.meets([meeting])
  await seen(() => membership.finding(self)?.rendezvous[0] === meeting)
  await keeper.stop()
  expect(await readKnownPeers(join(directory, 'peers'))).toEqual({
    peers: new Map([[other, { udp: [], webSocket: [] }]]),
    rendezvous: [meeting],
  })
  expect(mesh.isWatched).toBe(false)
})

test("the members are linked, and one that was removed until it has left the log's configuration", async () => {
  await addSecond()
  expect(mesh.linked).toEqual([other])
  mesh.consensus.participants = [self, other]
  await membership.change('second leaves', () => removeMember(membership, 'second'))
  expect(mesh.linked).toEqual([other])
  mesh.consensus.participants = [self]
  while (mesh.linked.length > 0) await Bun.sleep(50)
  expect(removals).toBe(0)
  await membership.change('first leaves', () => removeMember(membership, 'first'))
  expect(removals).toBe(1)
  await addSecond()
  expect(removals).toBe(1)
})

test('a learner remembers the voters that a leader named, for a start without one', async () => {
  await addSecond()
  const configuration = { ...emptyConfiguration, voters: [other], learners: [self] }
  mesh.consensus.status = { leader: other, configuration }
  mesh.consensus.check()
  mesh.consensus.status = { leader: null, configuration: { ...configuration, voters: ['c'.repeat(64)] } }
  mesh.consensus.check()
  await keeper.stop()
  expect(knownVoters(self, emptyConfiguration, await readKnownPeers(join(directory, 'peers')))).toEqual([other])
})

test('an outdated announcement that is applied late is corrected', async () => {
  await seen(() => membership.addresses(self).udp.length > 0)
  const outdated = seen(() => membership.addresses(self).udp.length === 0)
  await membership.announce(self, { udp: [], webSocket: [] }, mesh.finding)
  await outdated
  await seen(() => membership.addresses(self).udp.length > 0)
  expect(membership.addresses(self).udp).toEqual(['10.0.0.2:6444'])
})
