/** Runs docs/start/production.md as it is written, on real hosts, and checks the result of each step. */
import '../lab/needs-root.ts'
import { afterAll, expect } from 'bun:test'
import { join } from 'node:path'
import type { ClusterHealth } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { testIf } from '../lab/conditional.ts'
import { checksumOf } from '../lab/sites/upgrade-scene.ts'
import { until } from '../lab/until.ts'
import { type HostName, readGuide, readSteps } from './guide/page.ts'
import { follow } from './guide/reader.ts'
import { World } from './guide/world.ts'

const patienceMs = 420_000
const servers = ['server-1', 'server-2', 'server-3'] as const
const world = new World()
afterAll(() => world.close(), 300_000)

const laptop = (script: string): Promise<string> => world.output('laptop', script)
const sql = (statement: string): string => `kubectl -n shop exec db-0 -- psql -U postgres -Atc '${statement}'`
const database = (path: string): Promise<string> => laptop(`kubectl -n shop get pod db-0 -o 'jsonpath={${path}}'`)
const containerId = (): Promise<string> => database('.status.containerStatuses[0].containerID')
/** Its exit code is not 0 during an incident. */
const healthText = async (): Promise<string> => (await world.run('laptop', 'skein health')).stdout

/** Repeats a script on the laptop until it succeeds and prints what is wanted. */
async function untilPrints(script: string, wanted: RegExp): Promise<void> {
  let printed = ''
  const isPrinted = async (): Promise<boolean> => {
    const { exitCode, stdout, stderr } = await world.run('laptop', script)
    printed = stdout + stderr
    return exitCode === 0 && wanted.test(stdout)
  }
  await until(`${script} prints ${wanted}`, isPrinted, patienceMs).finally(() => console.log(printed))
}

async function untilHealth(what: string, holds: (health: ClusterHealth) => boolean): Promise<void> {
  const isSo = async (): Promise<boolean> => {
    const { stdout } = await world.run('laptop', 'skein health --output json')
    return stdout.startsWith('{') && holds(JSON.parse(stdout))
  }
  await until(what, isSo, patienceMs).finally(async () => console.log(await healthText()))
}

const risksOf = ({ risks }: ClusterHealth): string[] => risks!.flatMap(({ code, accepted }) => (accepted ? [] : code))

const untilRisks = (...codes: string[]): Promise<void> =>
  untilHealth(
    `the risks are [${codes}]`,
    (health) => health.unknown.length === 0 && Bun.deepEquals(risksOf(health).sort(), codes),
  )

const untilStandby = (): Promise<void> => untilPrints('skein site check shop', /Standby: ready/)
const untilHealthy = (): Promise<void> => untilPrints('skein health', /^.*\bhealthy\b.*3\/3 nodes up, 3\/3 voters up/)

async function expectExecutable(path: string): Promise<void> {
  const checksum = await checksumOf(path)
  for (const server of servers) {
    const running = '/proc/$(systemctl show --value -p MainPID skein)/exe'
    const sums = await world.output(server, `sha256sum /usr/local/bin/skein ${running} | cut -d' ' -f1`)
    expect([server, sums]).toEqual([server, `${checksum}\n${checksum}\n`])
  }
}

async function acceptRisk(): Promise<void> {
  const accept = 'skein status --acknowledge single-way-in --subject'
  expect((await world.run('laptop', `${accept} other`)).stderr).toContain('single-way-in server-1')
  await laptop(`${accept} server-1`)
  await untilHealthy()
}

async function cutPower(): Promise<void> {
  const primary = (await database('.spec.nodeName')) as HostName
  const standby = primary === 'server-2' ? 'server-3' : 'server-2'
  const earlier = world.requestsTo('/chat').length
  await laptop(sql('insert into orders values (2)'))
  await world.hosts[primary].powerOff()
  await untilPrints('kubectl -n shop get pod db-0 -o wide', new RegExp(`1/1 +Running .* ${standby} `))
  // Both servers have DRBD, so the last write is there.
  await untilPrints(sql('select count(*) from orders'), /^2$/m)
  await untilHealth(`${primary} is down`, ({ incidents }) =>
    incidents.some(({ kind, subject }) => kind === 'node-down' && subject === primary),
  )
  const isAlerted = (): boolean => world.requestsTo('/chat').slice(earlier).join().includes(primary)
  await until('the alert arrives', isAlerted, patienceMs)
  await untilHealth('the missing standby is a risk', (health) => risksOf(health).some((code) => /^standby-/.test(code)))
  await world.hosts[primary].boot()
  await untilStandby()
  await untilHealthy()
}

let containerBeforeUpgrade: string

/** By the step's number. */
const results: Record<string, () => Promise<void>> = {
  async 1() {
    for (const server of servers) expect(await world.hosts[server].status()).toMatchObject({ ready: true })
    await world.output('witness', 'systemctl is-active skein-witness')
    await until('another node finds the recovery key', async () =>
      (await world.run('server-2', 'skein health')).stdout.includes('/root/skein-recovery-key on server-1'),
    )
  },
  async 2() {
    await laptop('test -s ~/skein-recovery-key && rm ~/alice.kubeconfig')
    expect((await laptop('kubectl get nodes')).match(/ Ready /g)).toHaveLength(3)
    const browser = 'printf \'#!/bin/sh\\ncurl -sSL "$1" >~/dashboard\\n\' >~/browser && chmod +x ~/browser'
    await laptop(`${browser} && BROWSER=~/browser skein dashboard`)
    await untilPrints('head -c 100 ~/dashboard', /<!doctype html/i)
  },
  async 3() {
    await untilPrints(sql('select 1'), /^1$/m)
    await laptop(sql('create table orders as select 1 as id'))
    await untilStandby()
    await untilRisks(
      'no-alert-destination',
      'no-backup-destination',
      'no-heartbeat',
      'single-way-in',
      'volume-not-backed-up',
    )
  },
  async 4() {
    const asBob = (script: string) => world.run('laptop', `export KUBECONFIG=~/bob.config\n${script}`)
    const allowed = [
      'skein login bob.kubeconfig',
      'kubectl -n shop create configmap bob',
      'skein volumes backups -n shop',
    ]
    for (const script of allowed) expect({ script, ...(await asBob(script)) }).toMatchObject({ exitCode: 0 })
    expect(JSON.parse((await asBob('skein health -n shop --output json')).stdout).namespace).toBe('shop')
    expect((await asBob('kubectl -n default create configmap bob')).stderr).toContain('forbidden')
  },
  async 5() {
    await untilPrints('skein backup list', /s3:\/\/backups\/shop/)
    await untilRisks('no-alert-destination', 'no-heartbeat', 'single-way-in')
  },
  async 6() {
    expect(world.requestsTo('/chat')).not.toEqual([])
    await until('the heartbeat arrives', () => world.requestsTo('/ping').length > 0, patienceMs)
  },
  async 7() {
    await untilPrints('skein health', /^.*working, 1 risk.*3\/3 nodes up, 3\/3 voters up/)
    await untilRisks('single-way-in')
    await world.output('server-1', 'skein status --strict')
    await acceptRisk()
    await cutPower()
    containerBeforeUpgrade = await containerId()
  },
  async 8() {
    await expectExecutable(join(world.home, 'clone/release/skein'))
    expect(await containerId()).toBe(containerBeforeUpgrade)
    // The accepted risk has outlasted a restart of every agent.
    await untilHealthy()
    await laptop('skein status --unacknowledge single-way-in')
    await untilRisks('single-way-in')
    expect(servers.map((server) => world.hosts[server].reboots)).toEqual([0, 0, 0])
  },
}

testIf(process.arch === 'x64', 'real hosts need x86-64')(
  'every command of the production guide works, and every step has its result',
  async () => {
    const steps = readSteps(readGuide())
    const numbers = steps.map(({ title }) => title.split('.')[0]!)
    expect(numbers).toEqual(Object.keys(results))
    await world.open()
    for (const [index, { title, blocks }] of steps.entries()) {
      for (const block of blocks) await follow(world, block)
      await results[numbers[index]!]!()
      console.log(`${new Date().toISOString()} passed: ${title}`)
    }
  },
  3_000_000,
)
