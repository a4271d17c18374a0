/** Installation, failover and return report the power cut and its loss of writes, and nothing else. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { brokenOf } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import type { Event } from '../../api/schema/generated/types/core-v1.ts'
import type { Server } from '../lab/server.ts'
import { Shop } from '../lab/sites/shop.ts'
import { demoShop } from '../lab/sites/shop-demo.ts'
import { Till } from '../lab/sites/till.ts'

const timeoutMs = 600_000
/** The lab has one public server and no name server. */
const ofTheLab = ['discovery-single-point', 'outside-dns']
const ofThePowerCut = ['node-silent', 'NodeDead', 'NodeNotReady', 'FailedOver']
/** Kubernetes' kubelet also reports this, because the first probe runs before PostgreSQL listens. */
const ofAStartingDatabase = /^Readiness probe failed: dial tcp \S+:5432: connect:/

let shop: Shop
let till: Till
let roles: { primary: Server; standby: Server }
afterAll(() => shop?.close(), 120_000)

/** The incidents during the action, and all Warning events and logged errors so far, except the expected codes and reasons. */
async function complaintsDuring(action: () => Promise<void>, expected: string[] = []): Promise<string[]> {
  const { office, cluster } = shop
  const found = new Set<string>()
  const note = (code: string, text: string): void => {
    if (![...ofTheLab, ...expected].includes(code)) found.add(`${code}: ${text}`)
  }
  const done = action().then(() => true)
  while (!(await Promise.race([done, Bun.sleep(1500)]))) {
    const { stdout } = await office.skein(['health', '--output', 'json', '--data-dir', office.dataDirectory])
    for (const { code, title } of brokenOf(JSON.parse(stdout))) note(code, title)
  }
  const events: Event[] = JSON.parse(await office.kubectl(['get', 'events', '-A', '-o', 'json'])).items
  for (const { type, reason = '', message = '' } of events)
    if (type === 'Warning' && !ofAStartingDatabase.test(message)) note(reason, message)
  for (const { name, directory } of cluster.servers) {
    const log = await Bun.file(join(directory, 'agent.log')).text()
    for (const line of log.match(/^\{"level":"error".*/gm) ?? []) note(name, line)
  }
  return [...found]
}

test(
  'an installation reports no failure',
  async () => {
    shop = await Shop.open('waits', demoShop)
    till = new Till(shop)
    await shop.start()
    const complaints = await complaintsDuring(async () => {
      await till.install()
      await shop.untilPaired('cluster')
    })
    expect(complaints).toEqual([])
  },
  timeoutMs,
)

test(
  'a failover reports only the power cut',
  async () => {
    roles = await till.roles(shop.office)
    const complaints = await complaintsDuring(async () => {
      await shop.powerOff(roles.primary)
      await till.untilSelling(roles.standby)
    }, ofThePowerCut)
    expect(complaints).toEqual([])
  },
  timeoutMs,
)

test(
  "the server's return reports nothing more",
  async () => {
    const complaints = await complaintsDuring(async () => {
      await shop.powerOn(roles.primary)
      await till.untilSelling(roles.primary)
      await till.untilMirrorCurrent()
    }, ofThePowerCut)
    expect(complaints).toEqual([])
  },
  timeoutMs,
)
