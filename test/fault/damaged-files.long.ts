/**
 * Damages each kind of stored file across a power cut, on the only server of a shop whose line is cut.
 * SKEIN_PATTERN selects cases by their titles.
 */
import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type DerivedKind,
  damageDerived,
  damageFile,
  damages,
  derivedFiles,
  filesOf,
  irreplaceableFiles,
  requiredFiles,
  transientFiles,
} from '../lab/faults/stored-files.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { Shop, smallShop } from '../lab/sites/shop.ts'
import { until } from '../lab/until.ts'
import { Ledger } from './damaged-ledger.ts'

setDefaultTimeout(600_000)

let shop: Shop
let server: Server
let ledger: Ledger
let context: string[] = []

beforeAll(async () => {
  shop = await Shop.open(await Lab.forTest('sweep'), { ...smallShop, nodes: 2, perSite: 1, images: [] })
  await shop.start()
  server = shop.servers[0]!
  ledger = new Ledger(server, (args, stdin) => server.kubectl([...context, '-n', 'retail', ...args], { stdin }))
  await ledger.install()
  const metadata = { name: 'bound', labels: { 'skein.local/site': 'shop' } }
  await shop.create({ apiVersion: 'v1', kind: 'Namespace', metadata })
  await shop.until('the site has a log', async () => (await server.status())?.siteLog?.leader !== undefined)
  await server.writeKubeconfig()
  await shop.cutLine()
  await shop.untilState(server, 'branch')
  context = ['--context', 'site']
})
afterAll(() => shop.close())

const pattern = new RegExp(process.env.SKEIN_PATTERN ?? '')
const casesOf = <Name extends string>(names: Name[]) =>
  names.flatMap((name) => damages.map((damage) => [name, damage] as const)).filter((one) => pattern.test(one.join(' ')))

test('every file of the node is classified', () => {
  const globs = [...Object.values(derivedFiles), irreplaceableFiles, transientFiles].map((glob) => new Bun.Glob(glob))
  expect(filesOf(server.dataDirectory, '**').filter((path) => !globs.some((glob) => glob.match(path)))).toEqual([])
})

test.each(casesOf(Object.keys(derivedFiles) as DerivedKind[]))(
  '%s %s: the application returns',
  async (kind, damage) => {
    // Damage to a layer's files is found by their checksums, which are recorded within a minute of a start.
    const hasChecksums = () => filesOf(server.dataDirectory, 'worker/image-layers/*').length > 0
    if (kind === 'unpacked-layers') await until('the layers have checksums', hasChecksums)
    await server.powerOff()
    // The sweep needs more repairs in an hour than a node allows itself.
    rmSync(join(server.dataDirectory, 'worker/runtime-repairs.json'), { force: true })
    expect(damageDerived(server.dataDirectory, kind, damage)).toBeGreaterThan(0)
    const startMs = performance.now()
    await server.start()
    await ledger.expectWhole()
    console.log(`${kind} ${damage}: back after ${Math.round((performance.now() - startMs) / 1000)} s`)
    expect(await server.ask('images', 'list')).toMatch(/busybox.*imported/)
  },
)

test.each(casesOf(requiredFiles))('%s %s: the node names the file and a remedy', async (name, damage) => {
  await server.powerOff()
  const path = join(server.dataDirectory, name)
  const bytes = readFileSync(path)
  damageFile(path, damage)
  await server.start()
  const status = await server.ended()
  const last = (await server.logTail()).trim().split('\n').at(-1)!
  writeFileSync(path, bytes, { mode: 0o600 })
  console.log(last)
  expect([status > 0, last.includes(name), /restore|put the files back|skein /.test(last)]).toEqual([true, true, true])
})

/** The cluster's state comes last, because it returns only with the line. */
const logs = {
  audit: { files: 'audit/audit.log', says: /audit\.log.*damaged lines.*check the disk/ },
  branch: { files: 'branch/*.journal', says: /\.journal is damaged.*check the disk/ },
  'site-log': { files: 'site-log/log', says: /site-log\/log is damaged.*other servers/ },
  // If the write-ahead log has the first page, SQLite does not read the damaged one.
  view: { files: 'view/view.sqlite{,-wal}', says: /view\.sqlite.*damaged: its file is set aside/ },
  operations: { files: 'operations/db/*.segment', says: /\.segment is damaged.*skein recover/ },
}

test.each(Object.entries(logs).filter(([name]) => pattern.test(`${name} overwritten`)))(
  '%s overwritten: the node names the file and a remedy',
  async (_, { files, says }) => {
    await server.powerOff()
    const paths = filesOf(server.dataDirectory, files).map((path) => join(server.dataDirectory, path))
    expect(paths).not.toBeEmpty()
    // Damage at the end of a log looks like an interrupted write.
    for (const path of paths) writeFileSync(path, readFileSync(path).fill(0xa5, 0, 64), { flush: true })
    const logFile = join(server.directory, 'agent.log')
    const { size } = statSync(logFile)
    await server.start()
    const message = () =>
      readFileSync(logFile)
        .subarray(size)
        .toString()
        .split('\n')
        .find((line) => says.test(line))
    await until('the node reports the damage', async () => {
      await server.skein(['audit', '--data-dir', server.dataDirectory])
      return message() !== undefined
    })
    console.log(message())
  },
)

test('with its line, the node recovers from all of this', async () => {
  await shop.restoreLine()
  await server.powerOff()
  await server.up()
  context = []
  await ledger.expectWhole()
})
