/** Scenes that only a safeguard gets right. mutations.ts removes each safeguard. */
import { fencePrefix } from '../../../../../control/object/fencing.ts'
import type { Scene } from './scene.ts'
import type { Server } from './server.ts'

const pair = { thirdVote: ['cluster'], hasClockErrors: [false] } as const
const three = { thirdVote: ['third server'], hasClockErrors: [false] } as const

function separate(one: Server, other: Server, what: 'frames' | 'packets' = 'frames'): void {
  one.drop(what, [other])
  other.drop(what, [one])
}

export const races = {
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
  /** The primary gets the verdict `dead`, but a majority of hosts still renews its lease. */
  'one-report': {
    result: { copied: 'continues' },
    shapes: three,
    act({ primary, standby }) {
      primary.killAgent()
      separate(primary, standby)
    },
  },
  'late-reply': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act({ shop, primary }) {
      primary.killAgent()
      primary.setCable(false)
      await shop.until(420, () => shop.primary !== primary)
      primary.setCable(true)
      await shop.wait(5)
    },
  },
  /** The primary still receives the standby's ARP requests. */
  'mute-primary': {
    result: { copied: 'fails over' },
    shapes: pair,
    act({ primary, standby }) {
      primary.killAgent()
      primary.drop('frames', [standby])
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
      standby.setStalled(true)
      primary.setCable(true)
      await shop.wait(35)
      standby.setStalled(false)
    },
  },
  'shared-vote': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(80)
      await shop.heal()
      primary.setCable(false)
    },
  },
  /** The only voter's guard hangs with its watchdog disarmed, so the vote must not be shared. */
  'disarmed-guard': {
    result: { copied: 'continues' },
    shapes: pair,
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(100)
      primary.guard.hang(true)
      shop.setLine(true)
      await shop.wait(10)
      primary.setCable(false)
    },
  },
  /** Both servers reach the router, and only ARP shows that the other is alive. */
  firewall: {
    result: { copied: 'continues' },
    shapes: { thirdVote: ['router'] },
    act: ({ primary, standby }) => separate(primary, standby, 'packets'),
  },
  /** Both servers claim the only vote. The primary is first. */
  split: {
    result: { copied: 'continues' },
    shapes: { thirdVote: ['cluster', 'witness'] },
    act: ({ primary, standby }) => separate(primary, standby),
  },
  /** Somebody power-cycles a server whose agent has stopped copying. */
  'stale-copy': {
    result: { copied: 'pauses' },
    shapes: pair,
    async act({ shop, primary }) {
      primary.killAgent()
      await shop.wait(60)
      primary.cutPower()
      await shop.wait(90)
      primary.start()
    },
  },
} satisfies Record<string, Scene>
