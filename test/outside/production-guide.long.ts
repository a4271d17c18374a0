/** Runs docs/start/production.md as it is written, on real hosts, and checks the result of each step. */
import '../lab/needs-root.ts'
import { afterAll, expect } from 'bun:test'
import { join } from 'node:path'
import { testIf } from '../lab/conditional.ts'
import { until } from '../lab/until.ts'
import { type HostName, readGuide, readSteps, servers } from './guide/page.ts'
import { follow } from './guide/reader.ts'
import { expectExecutable, patienceMs, risksOf, untilHealth, untilPrints, untilRisks } from './guide/results.ts'
import { openShop } from './guide/shop.ts'
import { World } from './guide/world.ts'

const world = new World()
afterAll(() => world.close(), 300_000)

const laptop = (script: string): Promise<string> => world.output('laptop', script)
const asBob = (script: string): string => `export KUBECONFIG=~/bob.config\n${script}`
const sql = (statement: string): string => `kubectl -n shop exec db-0 -- psql -U postgres -Atc '${statement}'`
const database = (path: string): Promise<string> => laptop(`kubectl -n shop get pod db-0 -o 'jsonpath={${path}}'`)
const containerId = (): Promise<string> => database('.status.containerStatuses[0].containerID')

const untilStandby = (): Promise<void> => untilPrints(world, 'skein site check shop', /Standby: ready/)
const untilHealthy = (): Promise<void> =>
  untilPrints(world, 'skein health', /^.*\bhealthy\b.*3\/3 nodes up, 3\/3 voters up/)

async function acceptRisk(): Promise<void> {
  const accept = 'skein status --acknowledge single-way-in --subject'
  expect((await world.run('laptop', `${accept} other`)).stderr).toContain('single-way-in server-1')
  await laptop(`${accept} server-1`)
  await untilHealthy()
}

/** What the guide's last command printed. */
let lastOutput = ''
let powerCut: { server: HostName; earlierAlerts: number }

async function cutPower(): Promise<void> {
  const server = /server-[23]/.exec(lastOutput)![0] as HostName
  const other = server === 'server-2' ? 'server-3' : 'server-2'
  powerCut = { server, earlierAlerts: world.requestsTo('/chat').length }
  await world.hosts[server].powerOff()
  await untilPrints(world, 'kubectl -n shop get pod db-0 -o wide', new RegExp(`1/1 +Running .* ${other} `))
}

let containerBeforeUpgrade: string

/** By the step's number. */
const results: Record<string, () => Promise<void>> = {
  async 1() {
    for (const server of servers) expect(await world.hosts[server].status()).toMatchObject({ ready: true })
    await world.output('witness', 'systemctl is-active skein-witness')
  },
  async 2() {
    await laptop('rm ~/alice.kubeconfig')
    await world.output('server-1', 'rm ~admin/.ssh/authorized_keys && test ! -e skein-recovery-key')
    expect((await laptop('kubectl get nodes')).match(/ Ready /g)).toHaveLength(3)
    const browser = 'printf \'#!/bin/sh\\ncurl -sSL "$1" >~/dashboard\\n\' >~/browser && chmod +x ~/browser'
    await laptop(`${browser} && BROWSER=~/browser skein dashboard`)
    await untilPrints(world, 'head -c 100 ~/dashboard', /<!doctype html/i)
  },
  async 3() {
    await untilPrints(world, sql('select 1'), /^1$/m)
    await untilStandby()
    await laptop('skein witness status --site shop')
    await untilRisks(
      world,
      'no-alert-destination',
      'no-backup-destination',
      'no-heartbeat',
      'single-way-in',
      'volume-not-backed-up',
    )
  },
  async 4() {
    await laptop(asBob('skein login bob.kubeconfig && kubectl -n shop create configmap bob'))
    expect(JSON.parse(await laptop(asBob('skein health -n shop --output json'))).namespace).toBe('shop')
    const refusal = async (script: string) => (await world.run('laptop', asBob(script))).stderr
    expect(await refusal('kubectl -n default create configmap bob')).toContain('forbidden')
    expect(await refusal('kubectl -n shop run root --image postgres:17 --privileged')).toContain('baseline')
  },
  async 5() {
    await untilPrints(world, 'skein backup list', /s3:\/\/backups\/shop/)
    await untilRisks(world, 'no-alert-destination', 'no-heartbeat', 'single-way-in')
    expect(await laptop(asBob('skein volumes backups -n shop'))).toMatch(/shop\/data-db-0 +server-[23] +\w/)
  },
  async 6() {
    expect(world.requestsTo('/chat')).not.toEqual([])
    await until('the heartbeat arrives', () => world.requestsTo('/ping').length > 0, patienceMs)
    await laptop('rm s3.env chat-url ping-url')
  },
  async 7() {
    await untilPrints(world, 'skein health', /^.*working, 1 risk.*3\/3 nodes up, 3\/3 voters up/)
    await untilRisks(world, 'single-way-in')
    await world.output('server-1', 'skein status --strict')
    await acceptRisk()
  },
  async 8() {
    // The volume is mirrored, so the last write is there.
    expect(lastOutput).toContain('survived')
    const { server, earlierAlerts } = powerCut
    await untilHealth(world, `${server} is down`, ({ incidents }) =>
      incidents.some(({ kind, subject }) => kind === 'node-down' && subject === server),
    )
    const isAlerted = (): boolean => world.requestsTo('/chat').slice(earlierAlerts).join().includes(server)
    await until('the alert arrives', isAlerted, patienceMs)
    await untilHealth(world, 'the missing standby is a risk', (health) =>
      risksOf(health).some((code) => /^standby-/.test(code)),
    )
    await world.hosts[server].boot()
    await untilStandby()
    await untilHealthy()
    containerBeforeUpgrade = await containerId()
  },
  async 9() {
    await expectExecutable(world, join(world.home, 'clone/release/skein'))
    expect(await containerId()).toBe(containerBeforeUpgrade)
    // The accepted risk has outlasted a restart of every agent.
    await untilHealthy()
    await laptop('skein status --unacknowledge single-way-in')
    await untilRisks(world, 'single-way-in')
    expect(servers.map((server) => world.hosts[server].reboots)).toEqual([0, 0, 0])
  },
}

testIf(process.arch === 'x64', 'real hosts need x86-64')(
  'every command of the production guide works, and every step has its result',
  async () => {
    const steps = readSteps(readGuide('shops'))
    const numbers = steps.map(({ title }) => title.split('.')[0]!)
    expect(numbers).toEqual(Object.keys(results))
    await openShop(world)
    for (const [index, { title, blocks }] of steps.entries()) {
      for (const block of blocks) {
        if (block.paragraph.startsWith('Cut the power')) await cutPower()
        lastOutput = await follow(world, block)
      }
      await results[numbers[index]!]!()
      console.log(`${new Date().toISOString()} passed: ${title}`)
    }
  },
  3_000_000,
)
