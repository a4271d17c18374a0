/** Faults of the guards' heartbeats, and the switch from ARP. */

import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import { overload } from './overload.ts'
import { pair } from './situation.ts'
import { situations } from './situations.ts'
import { yieldScenes } from './yield-scenes.ts'

const guardedPair = { ...pair, kind: ['StatefulSet'] } as const

function openGuardPorts({ servers }: Shop): void {
  for (const server of servers) server.isGuardPortClosed = false
}

async function expectWarning({ world, process, fencingWarnings }: Server): Promise<void> {
  await world.wait(75_000)
  const warnings = await process!.run(() => fencingWarnings!())
  if (!warnings.some(({ code }) => code === 'fencing-guard-unreachable')) world.fail('a warning', 'the blocked port')
}

export const grantScenes: Record<string, Scene> = {
  ...yieldScenes,
  ...overload,
  'router-arp-proxy': {
    ...situations['arp-proxy'],
    result: { copied: 'fails over' },
    shapes: { thirdVote: ['router'] },
  },
  /** The early ARP probes bring the router's vote just before the lease ends. */
  'router-standby-dies': {
    ...situations['standby-dies'],
    result: { copied: 'continues' },
    shapes: { thirdVote: ['router'] },
  },
  /** Only the guards show that the primary is alive. */
  'router-without-arp': {
    result: { copied: 'continues' },
    shapes: { thirdVote: ['router'] },
    async act({ shop, primary, standby }) {
      primary.isArpFiltered = true
      primary.killAgent()
      await shop.wait(90)
      if (standby.siteLogs!.own!.status.fork > 0) shop.world.fail('one site log', 'the standby has forked it')
    },
  },
  'firmware-arp-during-cut': {
    result: 'fails over',
    shapes: { thirdVote: ['witness', 'third server'] },
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(70, 90)
      primary.answersArpWhenOff = true
      primary.cutPower()
    },
  },
  'port-blocked-before': {
    result: { copied: 'continues' },
    lease: 'arp',
    async act({ shop, primary }) {
      primary.guardPath = 'blocked'
      openGuardPorts(shop)
      await expectWarning(primary)
      primary.killAgent()
    },
  },
  /** Confirmations renew the lease long after the last grant. */
  'port-blocked-later': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act({ primary }) {
      primary.guardPath = 'blocked'
      await expectWarning(primary)
      primary.setCable(false)
    },
  },
  /** The standby's new guard does not know the grants of its predecessor, and an old fence is still open. */
  'forgotten-grants': {
    result: { copied: 'continues' },
    shapes: pair,
    async act({ shop, primary, standby }) {
      primary.killAgent()
      await shop.wait(70)
      primary.guardPath = 'blocked'
      await shop.wait(5)
      primary.guardPath = 'open'
      await shop.wait(30)
      primary.guardPath = 'blocked'
      standby.guard.files.stored.guard!.isAlive = false
      await shop.wait(4)
      primary.guardPath = 'open'
    },
  },
  'late-grant': {
    result: { mirrored: 'moves' },
    shapes: guardedPair,
    async act({ shop, primary }) {
      primary.killAgent()
      await shop.wait(65)
      primary.guardPath = 'held'
      await shop.wait(9.4)
      primary.guardPath = 'blocked'
      for (let step = 0; step < 200 && !shop.isFenced(primary); step++) await shop.wait(0.1)
      primary.guard.port.release()
      await shop.wait(2)
      primary.cutPower()
    },
  },
  /** The primary's challenges arrive, but the grants do not. */
  'deaf-primary': {
    result: { copied: 'fails over' },
    shapes: pair,
    act({ primary, standby }) {
      primary.killAgent()
      standby.drop('packets', [primary])
    },
  },
  'slow-watchdog': {
    result: 'fails over',
    shapes: guardedPair,
    async act({ shop, primary }) {
      primary.watchdog = 'slow'
      await shop.wait(4)
      primary.setCable(false)
      await shop.wait(8)
      primary.guard.hang(true)
    },
  },
  /** The standby takes the only vote in the end, and its guard keeps granting. */
  'agent-stays-down': {
    result: { copied: 'continues' },
    shapes: pair,
    async act({ shop, primary, standby }) {
      await primary.stopAgent()
      await shop.wait(70)
      if (!standby.siteLogs!.own!.status.leader) shop.world.fail('the standby claims the vote', 'it still waits')
    },
  },
  /** The standby cannot reach the arbiter, so it needs the primary's vote. */
  'stopped-during-cut': {
    result: 'fails over',
    shapes: pair,
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(10, 90)
      primary.isServiceStopped = true
      await primary.stopAgent()
      primary.cutPower()
    },
  },
  'slow-restart': {
    result: { mirrored: 'pauses' },
    shapes: pair,
    async act({ shop, primary, standby }) {
      await primary.stopAgent()
      await shop.wait(15, 45)
      standby.cutPower()
      primary.start()
    },
  },
  /** The guard relies on grants, while its record still lets the standby fence it by ARP. */
  'half-switched': {
    result: { copied: 'continues' },
    shapes: pair,
    lease: 'arp',
    async act({ shop, primary }) {
      openGuardPorts(shop)
      while (!primary.guard.files.order?.usesGrants) await shop.wait(0.1)
      primary.killAgent()
      primary.isArpFiltered = true
    },
  },
}
