import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Host } from '../lab/host.ts'
import { introduce, LinkCase, linked, nowhere } from '../lab/link-case.ts'
import type { RemotePeer } from '../lab/remote-peer.ts'

// Two nodes behind NATs that cannot be punched: without the rendezvous they have no way to each other. It goes, and comes
// back under various circumstances. links-nat.test.ts has its plain restart.
const offMs = Number(process.env.OFF_SECONDS ?? 15) * 1000
const patienceMs = 100_000
const timeoutMs = 400_000 + offMs

let links: LinkCase
let directory: string
let hostsFile: string
let sites: { host: Host; router: Host }[]
let peers: RemotePeer[]
let meeting: { host: Host; address: string }

const nameAt = (address: string) => writeFileSync(hostsFile, `127.0.0.1 localhost\n${address} meet.example.org\n`)
const options = { bootstrap: ['meet.example.org:49737'] }

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'skein-links-'))
  hostsFile = join(directory, 'hosts')
  links = await LinkCase.open()
  meeting = await links.lab.publicHost('meet1', 1)
  nameAt(meeting.address)
  await links.startRendezvous(meeting.host, meeting.address)
  sites = [await links.lab.site('a', 11, 'random'), await links.lab.site('b', 12, 'random')]
  peers = await Promise.all(sites.map(({ host }) => links.peer(host, options, hostsFile)))
  const { way } = await meet()
  expect(way).toBe('relayed')
}, timeoutMs)

afterEach(async () => {
  await links.close()
  rmSync(directory, { recursive: true })
})

/** Once both are linked anew, counted from now. */
function meet() {
  const [a, b] = peers as [RemotePeer, RemotePeer]
  for (const peer of peers) peer.facts.length = 0
  introduce([
    [a, nowhere],
    [b, nowhere],
  ])
  return linked(a, b)
}

async function goOff(): Promise<void> {
  await links.endRendezvous()
  const [a, b] = peers as [RemotePeer, RemotePeer]
  for (const one of [a, b]) await one.next('link', ({ state }) => state === 'connecting' && one.facts.length > 1)
}

async function relinked(): Promise<void> {
  for (const peer of peers) peer.facts.length = 0
  await Promise.all(peers.map((peer) => peer.next('link', ({ state }) => state === 'connected', patienceMs)))
}

test(
  'it comes back at another address of its name',
  async () => {
    await goOff()
    await Bun.sleep(offMs)
    const { host, address } = await links.lab.publicHost('meet2', 2)
    nameAt(address)
    await links.startRendezvous(host, address)
    await relinked()
  },
  timeoutMs,
)

test(
  'a member restarts meanwhile',
  async () => {
    await goOff()
    const [a, b] = peers as [RemotePeer, RemotePeer]
    await a.kill()
    await Bun.sleep(offMs)
    const again = await links.peer(sites[0]!.host, options, hostsFile)
    peers = [again, b]
    introduce([
      [again, nowhere],
      [b, nowhere],
    ])
    await links.startRendezvous(meeting.host, meeting.address)
    await relinked()
  },
  timeoutMs,
)

test(
  'routers restart meanwhile, one with another address',
  async () => {
    await goOff()
    await Bun.sleep(offMs)
    await links.lab.restartRouter(sites[0]!.router, 11)
    await links.lab.restartRouter(sites[1]!.router, 22)
    await links.startRendezvous(meeting.host, meeting.address)
    await relinked()
  },
  timeoutMs,
)

test(
  'routers restart, and it does not',
  async () => {
    await links.lab.restartRouter(sites[0]!.router, 21)
    await links.lab.restartRouter(sites[1]!.router, 12)
    const [a, b] = peers as [RemotePeer, RemotePeer]
    for (const one of [a, b]) await one.next('link', ({ state }) => state === 'connecting' && one.facts.length > 1)
    await relinked()
  },
  timeoutMs,
)
