import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tryLockDirectory } from '../../../mesh/concurrency/directory-lock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { Namespace } from '../test/namespace.ts'
import { AddressGarbageCollector } from './address-gc.ts'

let node: Namespace
let leave: () => void
let state: string

beforeAll(() => {
  node = new Namespace('addresses')
  leave = node.stay()
  state = mkdtempSync(join(tmpdir(), 'skein-addresses-'))
  mkdirSync(join(state, 'skein'))
  node.sh('ip link add pod type veth peer name other')
  node.sh('ip link set pod up')
  node.sh('ip route add 10.42.0.2/32 dev pod')
})

afterAll(() => {
  leave()
  node.remove()
  rmSync(state, { recursive: true })
})

const reserve = (address: string, owner: string) => writeFileSync(join(state, 'skein', address), owner)
const reserved = () =>
  readdirSync(join(state, 'skein'))
    .filter((name) => name.startsWith('10.'))
    .sort()

test('addresses without a pod are given back, and no others', async () => {
  for (const name of ['lock', 'last_reserved_ip.0']) writeFileSync(join(state, 'skein', name), '10.42.0.6')
  reserve('10.42.0.2', 'running\neth0')
  reserve('10.42.0.3', 'cut off while it was made\neth0')
  // The file reached the disk, what was in it did not.
  reserve('10.42.0.4', '')
  const cleaning = new AddressGarbageCollector(state, silentLogger)
  expect(reserved()).toHaveLength(3)
  // One that is being made now, and one that is another's since.
  reserve('10.42.0.5', 'new\neth0')
  reserve('10.42.0.3', 'another\neth0')
  const other = tryLockDirectory(join(state, 'skein', 'lock'))!
  await cleaning.look()
  expect(reserved()).toHaveLength(4)
  other[Symbol.dispose]()
  node.sh('ip route add 10.42.0.5/32 dev pod')
  reserve('10.42.0.3', 'a third\neth0')
  await cleaning.look()
  expect(reserved()).toEqual(['10.42.0.2', '10.42.0.3', '10.42.0.5'])
  await cleaning.look()
  expect(reserved()).toEqual(['10.42.0.2', '10.42.0.5'])
  cleaning.stop()
})
