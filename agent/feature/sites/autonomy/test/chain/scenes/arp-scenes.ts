/** Leases from ARP, which a site keeps while the guards' port is closed. */
import { fencePrefix } from '../../../../../../control/object/fencing.ts'
import type { Scene } from '../scene.ts'
import { races, separate, three } from './races.ts'
import { pair } from './situation.ts'
import { situations } from './situations.ts'

const common: Record<string, Scene> = { ...situations, ...races }
const unchanged = [
  'pulled-cable',
  'agent-fails',
  'standby-dies',
  'switch-off',
  'shutdown',
  'night-standby-boots',
  'one-report',
  'late-reply',
  'mute-primary',
  'disarmed-guard',
]

const scenes: Record<string, Scene> = {
  ...Object.fromEntries(unchanged.map((name) => [name, common[name]!])),
  'power-cut': { ...situations['power-cut'], result: { copied: 'fails over' } },
  /** A mirror waits for the verdict here. If the link fails late, that takes up to 2 s longer than the predicted `reactionMs`. */
  'power-cut-of-mirror': { ...situations['power-cut'], result: { mirrored: 'moves' }, isPredicted: false },
  'blackout-both-boot': { ...situations['blackout-both-boot'], result: 'pauses' },
  firewall: { ...races.firewall, result: { copied: 'continues' } },
  'isolated-guard-hangs': {
    ...situations['isolated-guard-hangs'],
    async act({ shop, primary }) {
      primary.setCable(false)
      await shop.wait(10, 13)
      primary.guard.hang(true)
    },
  },
  /** Confirmations through the third server renew the lease, long after one neighbour has last heard the primary. */
  'old-silence': {
    result: { copied: 'continues' },
    shapes: three,
    async act({ shop, primary }) {
      const first = primary.others.find(({ name }) => name !== primary.siteLogs!.own!.status.leader)!
      separate(primary, first)
      await shop.until(60, () => primary.liftedFences.size > 0)
      await shop.wait(26)
      primary.killAgent()
      await shop.wait(9)
      shop.reconnect()
      separate(primary, first.others.find((one) => one !== primary)!)
    },
  },
  'stalled-fencer': {
    result: { copied: 'continues' },
    shapes: pair,
    async act({ shop, primary, standby }) {
      primary.killAgent()
      await shop.wait(10)
      primary.setCable(false)
      await shop.until(12, () => standby.siteLogs!.own!.records.get(fencePrefix + primary.name))
      // A working guard would kill the stalled agent.
      standby.guard.hang()
      standby.setStalled(true)
      primary.setCable(true)
      await shop.wait(35)
      standby.setStalled(false)
    },
  },
}

export const arpScenes: Record<string, Scene> = Object.fromEntries(
  Object.entries(scenes).map(([name, scene]) => [`switching-${name}`, { ...scene, lease: 'arp' }]),
)
