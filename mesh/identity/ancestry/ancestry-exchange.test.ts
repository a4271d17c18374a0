import { afterEach, beforeEach, expect, test } from 'bun:test'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { until } from '../../../test/lab/until.ts'
import type { Links, Role } from '../../link/links.ts'
import { startNode } from '../../link/test/node.ts'
import { silentLogger } from '../../logger/logger.ts'
import { AncestryExchange, type Refutation, stepMs } from './ancestry-exchange.ts'
import { AncestryFile } from './ancestry-file.ts'

const keys = { witness: NoiseSecretStream.keyPair(), subject: NoiseSecretStream.keyPair() }
const keyOf = (node: keyof typeof keys) => keys[node].publicKey.toString('hex')
const running: Links[] = []
let root: string
let nowMs: number
let witness: Awaited<ReturnType<typeof boot>>

async function boot(node: keyof typeof keys, disk: string, role: Role = 'peer') {
  const { links, addresses } = await startNode({ keyPair: keys[node] })
  running.push(links)
  const file = await AncestryFile.read(join(root, disk), silentLogger)
  await file.advance()
  const refutations: Refutation[] = []
  const clock = { monotonicMs: () => nowMs }
  const exchange = new AncestryExchange({ links, role, file, clock, refuted: (one) => refutations.push(one) })
  if (node === 'subject') links.setPeers(new Map([[keyOf('witness'), witness.addresses]]))
  else links.setPeers(new Map([[keyOf('subject'), { udp: [], webSocket: [] }]]))
  await exchange.check(0)
  return { links, addresses, file, exchange, refutations }
}

type Machine = Awaited<ReturnType<typeof boot>>
const copy = (from: string, to: string) => copyFileSync(join(root, from), join(root, to))
const finding = () => witness.exchange.findings.get(keyOf('subject'))?.kind
const accepted = ({ file }: Machine) =>
  until('it is accepted', () => Bun.deepEquals(witness.file.others.get(keyOf('subject'))?.mark, file.own.at(-1)))

async function refutation({ refutations }: Machine): Promise<Refutation> {
  await until('it is refuted', () => refutations.length > 0)
  return refutations[0]!
}

async function switchOff({ links }: Machine): Promise<void> {
  await links.close()
  await until('the link is lost', () => witness.links.status()[0]!.state !== 'connected')
  nowMs += 60_000
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skein-ancestry-'))
  nowMs = 0
  witness = await boot('witness', 'witness')
})
afterEach(async () => {
  for (const links of running.splice(0)) await links.close()
  rmSync(root, { recursive: true })
})

test('a clone is stopped, and the machine that its peer knew goes on', async () => {
  await (await AncestryFile.read(join(root, 'original'), silentLogger)).advance()
  copy('original', 'clone')
  const original = await boot('subject', 'original')
  await accepted(original)
  expect(await refutation(await boot('subject', 'clone'))).toEqual({ by: keyOf('witness'), verdict: 'unclear' })
  await until('the peer has heard both', () => finding() === 'cloned')
  expect(await refutation(await boot('subject', 'clone'))).toMatchObject({ verdict: 'clone' })
  expect(original.refutations).toEqual([])
}, 120_000)

test('a copy taken while the node ran is noticed after a write, also by a restarted peer, however often it starts', async () => {
  const first = await boot('subject', 'disk')
  copy('disk', 'old')
  nowMs += stepMs
  await first.exchange.check(1)
  await accepted(first)
  await switchOff(first)
  await witness.exchange.stop()
  await witness.links.close()
  witness = await boot('witness', 'witness')
  for (let start = 0; start < 3; start++) await (await AncestryFile.read(join(root, 'old'), silentLogger)).advance()
  const old = await boot('subject', 'old')
  expect(await refutation(old)).toMatchObject({ verdict: 'older' })
  await until('the peer knows', () => finding() === 'rolled-back')
  await switchOff(old)

  await old.file.forgetOwn()
  const reset = await boot('subject', 'old')
  await accepted(reset)
  expect(finding()).toBeUndefined()
  await switchOff(reset)
  expect(await refutation(await boot('subject', 'disk')), 'the replaced disk').toMatchObject({ verdict: 'older' })
}, 120_000)

test('a machine with a new origin does not displace one that runs, and is accepted once that is gone', async () => {
  const original = await boot('subject', 'original')
  await accepted(original)
  expect(await refutation(await boot('subject', 'wiped'))).toMatchObject({ verdict: 'unclear' })
  await until('the peer has heard both', () => finding() === 'cloned')
  await switchOff(original)
  await accepted(await boot('subject', 'wiped'))
}, 120_000)

test('restarts that the peer has missed are accepted, and an idle node takes no step', async () => {
  const first = await boot('subject', 'disk')
  await accepted(first)
  nowMs += 100 * stepMs
  await first.exchange.check(0)
  expect(first.file.own.at(-1)!.step).toBe(0)
  await switchOff(first)
  for (let start = 0; start < 70; start++) await (await AncestryFile.read(join(root, 'disk'), silentLogger)).advance()
  await accepted(await boot('subject', 'disk'))
}, 120_000)

test('what an edge node says of a full peer stops nothing', async () => {
  witness.links.setPeers(new Map([[keyOf('subject'), { udp: [], webSocket: [] }]]), new Set([keyOf('subject')]))
  const liar = await AncestryFile.read(join(root, 'edge'), silentLogger)
  liar.others.set(keyOf('witness'), { mark: { ...witness.file.own[0]!, step: 99 }, replaced: [] })
  await liar.save()
  await accepted(await boot('subject', 'edge'))
  expect(witness.refutations).toEqual([])
}, 120_000)
