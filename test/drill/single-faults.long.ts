/**
 * Injects one fault at a time into an office and a shop, judges the status, and follows the remedy. A user on a laptop runs its commands.
 * SKEIN_FAULTS selects rows, such as `hung-agent,cut-line`. Each row's `health` and `why` are saved in SKEIN_TEST_LOGS or dist/drill.
 */
import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { builtExecutable } from '../lab/lab.ts'
import { until } from '../lab/until.ts'
import { deploy } from './applications/deploy.ts'
import { invariant as noLostWrites } from './invariants/no-lost-writes.ts'
import { invariant as safeRemedies } from './invariants/safe-remedies.ts'
import { Pair } from './prediction/situation.ts'
import { heal } from './repair/heal.ts'
import { createCluster } from './repair/membership.ts'
import { resultsDirectory } from './run.ts'
import { applicationFaults } from './single-faults/applications.ts'
import { LaptopUsers } from './single-faults/laptop-users.ts'
import { networkFaults } from './single-faults/network.ts'
import type { ActiveFault } from './single-faults/row.ts'
import { serverFaults } from './single-faults/servers.ts'
import { openAlerts } from './status/alerts.ts'
import { judgeStatus, observersOf } from './status/judge.ts'
import { followRemedy, type Response } from './status/remedy.ts'
import { World } from './world/world.ts'

const rows = { ...applicationFaults, ...networkFaults, ...serverFaults }
const names = process.env.SKEIN_FAULTS?.split(',') ?? Object.keys(rows)
for (const name of names) if (!rows[name]) throw new Error(`SKEIN_FAULTS has '${name}'; use ${Object.keys(rows)}`)
const directory = process.env.SKEIN_TEST_LOGS ?? resultsDirectory('single-faults')
const log = (text: string): void => console.log(`${new Date().toISOString().slice(11, 19)} ${text}`)
const table: string[] = []
let world: World
let users: LaptopUsers | undefined
let isHealthy = false

async function expectHealing(): Promise<void> {
  await heal(world)
  expect(Object.values(world.round.unhealed).flat()).toEqual([])
  isHealthy = true
}

async function replaceCluster(): Promise<void> {
  await users?.logOut()
  await world?.close()
  world = new World({ seed: 1, topology: 'shop-witness', features: [] }, log)
  await world.open(builtExecutable)
  await createCluster(world)
  await until('only the office votes', () => world.admin.succeeds('skein node voters 1'))
  await deploy(world)
  users = await LaptopUsers.logIn(world)
  await expectHealing()
}

async function saveOutput(name: string, fault: ActiveFault): Promise<void> {
  const outputs = observersOf(world, fault).flatMap((machine) =>
    ['skein health', `skein why ${fault.why ?? 'ingress/mirrored -n shop'}`].map(
      async (line) => `${machine.name}$ ${line}\n${(await world.admin.read(line, machine, 40_000)).text}`,
    ),
  )
  await Bun.write(join(directory, `${name}.txt`), (await Promise.all(outputs)).join('\n'))
}

afterAll(async () => {
  console.log(['FAULT\tSECONDS\tDIAGNOSIS', ...table].join('\n'))
  await users?.logOut()
  await world?.close()
}, 300_000)

test.each(names)(
  '%s has one diagnosis and a safe remedy',
  async (name) => {
    if (!isHealthy) await replaceCluster()
    isHealthy = false
    // An open alert about the same server would not be sent again.
    if (!applicationFaults[name])
      await until('the last alert is resolved', async () => !(await openAlerts(world)).some(({ title }) => title))
    log(`FAULT ${name}`)
    world.beginRound()
    const fault = await rows[name]!(new Pair(world))
    const startMs = Date.now()
    const { finding, rightMs } = await judgeStatus(world, fault)
    table.push([name, rightMs ? Math.round((rightMs - startMs) / 1000) : 'never', finding?.title].join('\t'))
    log(`RESULT ${table.at(-1)}`)
    await saveOutput(name, fault)
    if (finding) world.round.wrongStatus.push(...(await users!.runAsPrinted(finding.remedy)))
    const byHand: Response[] = fault.advice ? [[fault.advice, fault.repair]] : []
    if (!finding || !(await followRemedy(world, finding, ...byHand))) await fault.repair()
    await expectHealing()
    expect([...world.round.wrongStatus, ...(await safeRemedies(world)), ...(await noLostWrites(world))]).toEqual([])
  },
  1_500_000,
)
